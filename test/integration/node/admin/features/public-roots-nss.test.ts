/**
 * The certdata.txt reader and the shipped snapshot, against the roots that a real NSS module trusts for email and TLS.
 *
 * To check the snapshot, set SEALGATE_TEST_NSS_MODULE to the libnssckbi.so of the NSS version that it names.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { ROOT_PURPOSES, type RootPurpose } from '#domain/pki/certificates/public-roots.ts';
import { loadShippedList, readRoots } from '#node/admin/features/pki/public-roots/root-lists.ts';

interface Builtin {
  /** For TLS, email and code signing, such as `C,C,`. */
  readonly trust: string;
  readonly der: Buffer;
}

function inFolder<T>(use: (run: (...command: string[]) => Buffer, folder: string) => T): T {
  const cwd = mkdtempSync(join(tmpdir(), 'sealgate-nss-'));
  try {
    return use((program = '', ...args) => execFileSync(program, args, { cwd, stdio: 'pipe' }), cwd);
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

const getBuiltins = (module: string): Builtin[] =>
  inFolder((run) => {
    run('certutil', '-N', '-d', '.', '--empty-password');
    run('modutil', '-force', '-dbdir', '.', '-add', 'roots', '-libfile', module);
    const listing = run('certutil', '-L', '-d', '.', '-h', 'all').toString();
    const trustByPem = new Map<string, string>();
    for (const [, name, trust] of listing.matchAll(/^(Builtin Object Token:.*?) +(\w*,\w*,\w*) *$/gm)) {
      // certutil prints every certificate that has this one's subject.
      const pems = run('certutil', '-L', '-d', '.', '-n', name!, '-a').toString();
      for (const [pem] of pems.matchAll(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g)) {
        assert.equal(trustByPem.get(pem) ?? trust, trust, name);
        trustByPem.set(pem, trust!);
      }
    }
    return [...trustByPem].map(([pem, trust]) => ({ trust, der: new X509Certificate(pem).raw }));
  });

const TRUST_FLAGS = { tls: /^\w*C/, smime: /,\w*C\w*,/ };

const trustedFor = (purpose: RootPurpose, builtins: readonly Builtin[]): string[] =>
  builtins
    .flatMap(({ trust, der }) => (TRUST_FLAGS[purpose].test(trust) ? [der.toString('base64url')] : []))
    .sort();

it("finds the installed NSS's roots in a certdata.txt written by NSS's own tool", () => {
  const builtins = getBuiltins(globSync('/usr/lib/*/libnssckbi.so')[0]!);
  const certdata = inFolder((run, folder) =>
    builtins.map(({ trust, der }, index) => {
      writeFileSync(join(folder, 'root.der'), der);
      return run('nss-addbuiltin', '-n', `Root ${index}`, '-t', trust, '-i', 'root.der');
    }),
  );
  for (const purpose of ROOT_PURPOSES) {
    const expected = trustedFor(purpose, builtins);
    assert.ok(expected.length > 50 && expected.length < builtins.length);
    const found = readRoots(Buffer.concat(certdata), purpose).map(({ der }) => der);
    assert.deepEqual(found.sort(), expected);
  }
});

const module = process.env.SEALGATE_TEST_NSS_MODULE;
if (module) {
  it('ships exactly the roots that this NSS module trusts', async () => {
    const builtins = getBuiltins(module);
    for (const purpose of ROOT_PURPOSES) {
      const shipped = (await loadShippedList(purpose)).roots.map(({ der }) => der);
      assert.deepEqual(shipped.sort(), trustedFor(purpose, builtins));
    }
  });
}
