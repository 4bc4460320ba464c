/** Certificate chains for tests, and three validators for them: this gateway, `openssl verify` and GnuPG's `gpgsm`. */
import assert from 'node:assert/strict';
import { before, it } from 'node:test';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';
import type { PathProblem } from '#node/formats/crypto/x509/path-validation.ts';
import {
  type Made,
  NOW,
  opensslVerdict,
} from '../../../../../support/node/formats/crypto/x509/made-certificate.ts';
import { gpgsmVerdicts } from './gpgsm-verdicts.ts';

export interface Chain {
  readonly leaf: Made;
  /** In any order. */
  readonly others: readonly Made[];
  readonly anchor: Made;
}

const certificatesOf = (made: readonly Made[]): X509Certificate[] =>
  made.map(({ certificate }) => certificate);

function ourVerdict({ leaf, others, anchor }: Chain): 'ok' | PathProblem {
  const found = findPath(leaf.certificate, {
    usage: 'sign',
    atMs: NOW,
    anchors: new CertificatePool([anchor.certificate]),
    intermediates: new CertificatePool(certificatesOf(others)),
  });
  return found.ok ? 'ok' : found.problem;
}

/** `OK` or its error line. */
function opensslSays({ leaf, others, anchor }: Chain): string {
  const request = { usage: 'sign', atMs: NOW, anchors: new CertificatePool([anchor.certificate]) } as const;
  const found = findPath(leaf.certificate, {
    ...request,
    intermediates: new CertificatePool(certificatesOf(others)),
  });
  // gpgsm follows one path and never backtracks, so where there are several it is given the one that we found.
  const known = found.ok ? found.path.slice(1, -1) : certificatesOf(others);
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
export function judgeEach(rows: readonly Row[], judges: { readonly gpgsm: boolean }): void {
  let gpgsm: readonly string[] = [];
  before(() => {
    if (!judges.gpgsm) return;
    const chains = rows.map(([, , { leaf, others, anchor }]) => ({
      leaf: leaf.certificate,
      others: certificatesOf(others),
      anchor: anchor.certificate,
    }));
    gpgsm = gpgsmVerdicts(chains, NOW);
  });
  for (const [index, [rule, verdict, chain, otherwise = {}]] of rows.entries()) {
    it(`${verdict}: ${rule}`, () => {
      assert.equal(ourVerdict(chain), verdict);
      const others = { openssl: opensslSays(chain), ...(judges.gpgsm && { gpgsm: gpgsm[index] }) };
      for (const [judge, said] of Object.entries(others)) {
        const agrees = (said === 'OK') === (verdict === 'ok');
        assert.equal(agrees, !(judge in otherwise), `${judge}: ${said}`);
      }
    });
  }
}
