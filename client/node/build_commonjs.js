/**
 * Writes index.cjs and index.d.cts, for loaders whose `require` cannot read ES modules, such as Jest's. npm runs this
 * when it packs the client, or installs it from git or from a folder. It knows only the forms of `import` and `export`
 * that the client uses, and fails on others.
 */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { posix } from 'node:path';
import { compileFunction } from 'node:vm';

/** @type {Map<string, string>} the code of each module, after that of the modules that it imports */
const converted = new Map();

/** @param {string} path relative to this folder */
const fileOf = (path) => new URL(path, import.meta.url);

/**
 * Converts a module, and returns an expression for its exports.
 * @param {string} path
 * @returns {string}
 */
function exportsOf(path) {
  const expression = `modules['${path}']`;
  if (converted.has(path)) return expression;
  /** @type {string[]} */
  const names = [];
  const code = readFileSync(fileOf(path), 'utf8')
    .replace(/^(import|export) (\w+|\{[^}]*\}) from '(.+)';/gm, (_, verb, bound, from) => {
      if (verb === 'export') names.push(...bound.match(/\w+/g));
      const source = from.startsWith('.') ? exportsOf(posix.join(path, '..', from)) : `require('${from}')`;
      return `const ${bound.replaceAll(' as ', ': ')} = ${source};`;
    })
    .replace(/^export ((?:async )?(?:function\*?|class|const|let) (\w+))/gm, (_, declaration, name) => {
      names.push(name);
      return declaration;
    });
  converted.set(path, `${expression} = (() => {\n${code}return { ${names.join(', ')} };\n})();\n`);
  return expression;
}

const last = `module.exports = ${exportsOf('index.js')};\n`;
const whole = ["'use strict'; // written by build_commonjs.js", 'const modules = {};', ...converted.values(), last];
compileFunction(whole.join('\n'));
writeFileSync(fileOf('index.cjs'), whole.join('\n'));
copyFileSync(fileOf('index.d.ts'), fileOf('index.d.cts'));
