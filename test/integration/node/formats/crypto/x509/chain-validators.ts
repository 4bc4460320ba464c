/** Certificate chains for tests, and three validators for them: this gateway, `openssl verify` and GnuPG's `gpgsm`. */
import assert from 'node:assert/strict';
import { before, it } from 'node:test';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';
import type { PathProblem } from '#node/formats/crypto/x509/path-validation.ts';
import {
  NOW,
  opensslVerdict,
  type TestCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { gpgsmVerdicts } from './gpgsm-verdicts.ts';

export interface Chain {
  readonly leaf: TestCertificate;
  /** In any order. */
  readonly others: readonly TestCertificate[];
  readonly anchor: TestCertificate;
}

const getCertificates = (certificates: readonly TestCertificate[]): X509Certificate[] =>
  certificates.map(({ certificate }) => certificate);

function ourVerdict({ leaf, others, anchor }: Chain): 'ok' | PathProblem {
  const found = findPath(leaf.certificate, {
    usage: 'sign',
    atMs: NOW,
    anchors: new CertificatePool([anchor.certificate]),
    intermediates: new CertificatePool(getCertificates(others)),
  });
  return found.ok ? 'ok' : found.problem;
}

/** `OK` or its error line. */
function runOpensslVerify({ leaf, others, anchor }: Chain): string {
  const request = { usage: 'sign', atMs: NOW, anchors: new CertificatePool([anchor.certificate]) } as const;
  const found = findPath(leaf.certificate, {
    ...request,
    intermediates: new CertificatePool(getCertificates(others)),
  });
  // gpgsm follows one path and never backtracks, so where there are several it is given the one that we found.
  const known = found.ok ? found.path.slice(1, -1) : getCertificates(others);
  const purpose = 'smimesign';
  return opensslVerdict({ leaf: leaf.certificate, roots: [anchor.certificate], others: known, purpose });
}

/** A rule, its verdict on a chain, and which validator disagrees and why. */
export type Row = readonly [
  rule: string,
  verdict: 'ok' | PathProblem,
  chain: Chain,
  otherwise?: { readonly openssl?: string; readonly gpgsm?: string },
];

/** One test per row. A disagreement that no longer occurs also fails. `gpgsm` is consulted where it implements such rules. */
export function testChains(rows: readonly Row[], validators: { readonly gpgsm: boolean }): void {
  let gpgsm: readonly string[] = [];
  before(() => {
    if (!validators.gpgsm) return;
    const chains = rows.map(([, , { leaf, others, anchor }]) => ({
      leaf: leaf.certificate,
      others: getCertificates(others),
      anchor: anchor.certificate,
    }));
    gpgsm = gpgsmVerdicts(chains, NOW);
  });
  for (const [index, [rule, verdict, chain, otherwise = {}]] of rows.entries()) {
    it(`${verdict}: ${rule}`, () => {
      assert.equal(ourVerdict(chain), verdict);
      const others = { openssl: runOpensslVerify(chain), ...(validators.gpgsm && { gpgsm: gpgsm[index] }) };
      for (const [validator, result] of Object.entries(others)) {
        const agrees = (result === 'OK') === (verdict === 'ok');
        assert.equal(agrees, !(validator in otherwise), `${validator}: ${result}`);
      }
    });
  }
}
