/** Runs the verifier of the documentation, docs/examples/verify-export.py. */
import { execFileSync, spawnSync } from 'node:child_process';

const PYTHON = '/usr/bin/python3'; // Debian's Python, which finds python3-nacl.
const SCRIPT = 'docs/examples/verify-export.py';

/** As an auditor would. */
export function secondVerifier(...files: readonly string[]): { code: number | null; out: string } {
  const { status, stdout, stderr } = spawnSync(PYTHON, [SCRIPT, ...files], { encoding: 'utf8' });
  return { code: status, out: stdout + stderr };
}

/** Verifies many files in one process. Returns the first bad line of each, or null for a valid file. */
export function secondVerdicts(files: readonly string[]): (number | null)[] {
  const program = `import runpy, sys\nverify = runpy.run_path('${SCRIPT}')['verify']\nfor path in sys.argv[1:]: print(verify(path)[1].split(':')[0].split('\\n')[0])`;
  const lines = execFileSync(PYTHON, ['-c', program, ...files], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');
  return lines.map((line) => (line.startsWith('OK') ? null : Number(line.replace('FAILED line ', ''))));
}
