// This file is CommonJS because `require` searches NODE_PATH, where checks.py names the installed packages.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  {
    files: [() => true], // also scripts without a suffix
    languageOptions: { globals: { ...globals.node, ...globals.browser } },
    rules: { 'max-len': ['error', { code: 120 }] },
  },
];
