"""The full check of C++, in which clang-tidy also reads the daemon's old files."""
import checks

FOLDERS = ("proto", "config", "server")


def files(root, suffix):
    return {str(path.relative_to(root)) for folder in FOLDERS for path in (root / folder).rglob("*" + suffix)}


def clang_tidy(root, build, new):
    """Returns the findings in the files `new`. Those in old files are only shown, since these are not rewritten."""
    new = set(new)
    findings = checks.clang_tidy(root, build, new | files(root, ".cpp"), included=files(root, ".hpp"))
    for finding in findings:
        if finding.path not in new:
            print(f"In an old file: {finding}")
    return [finding for finding in findings if finding.path in new]
