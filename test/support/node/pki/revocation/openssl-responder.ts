/** `openssl ocsp` as the responder of an external CA. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ia5String, implicit, oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  extension,
  pem,
  type TestCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

/** For a certificate's `more`: where its responder and its issuer's certificate are. */
export const aiaExtension = (places: { readonly ocsp?: string; readonly issuer?: string }) => {
  const accessDescription = (method: string, url: string) =>
    sequence(oid(method), implicit(6, ia5String(url)));
  const { ocsp, issuer } = places;
  return extension(
    OID.authorityInfoAccess,
    sequence(
      ...(ocsp === undefined ? [] : [accessDescription(OID.ocsp, ocsp)]),
      ...(issuer === undefined ? [] : [accessDescription(OID.caIssuers, issuer)]),
    ),
  );
};

export interface ResponderShape {
  readonly port: number;
  readonly ca: TestCertificate;
  /** The CA itself, or a responder that it has certified. */
  readonly signer: TestCertificate;
  readonly good?: readonly X509Certificate[];
  readonly revoked?: readonly X509Certificate[];
  /** More options of `openssl ocsp`. */
  readonly options?: readonly string[];
}

/** Serves until the returned function is called. */
export async function opensslResponder(shape: ResponderShape): Promise<() => Promise<void>> {
  const { port, ca, signer, good = [], revoked = [], options = [] } = shape;
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-responder-'));
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const line = (state: string, { serial }: X509Certificate): string =>
    `${state}\t${serial.toUpperCase()}\tunknown\t/CN=somebody\n`;
  const index = [
    ...good.map((certificate) => line('V\t491231235959Z\t', certificate)),
    ...revoked.map((certificate) => line('R\t491231235959Z\t240102030405Z,keyCompromise', certificate)),
  ];
  const child = spawn(
    'openssl',
    [
      'ocsp',
      '-index',
      file('index.txt', index.join('')),
      '-port',
      String(port),
      '-CA',
      file('ca.pem', pem(ca.certificate.der)),
      '-rsigner',
      file('signer.pem', pem(signer.certificate.der)),
      '-rkey',
      file('signer.key', signer.key.export({ format: 'pem', type: 'pkcs8' }).toString()),
      ...options,
    ],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  );
  let output = '';
  child.stderr.on('data', (piece: Buffer) => {
    output += piece.toString();
  });
  await until(
    () => output.includes('waiting for OCSP client'), // A connection without a request would block it.
    30_000,
    () => `openssl ocsp does not listen: ${output}`,
  );
  return async () => {
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill();
    await gone;
    rmSync(folder, { recursive: true, force: true });
  };
}
