/** Issues our CAs' CRLs when they are due: after a revocation, and before the current one expires. */

import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  caDecider,
  caStream,
  countRevoked,
  crlEntries,
  nextCrlNumber,
} from '#domain/pki/certificates/certificate-authority.ts';
import { issueCrl } from '#node/formats/crypto/x509/crl-writer.ts';
import { errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import {
  type CommandMeta,
  errorCode,
  metaForStep,
  toNewEvent,
  tryAppend,
} from '#node/storage/ledger/execute.ts';
import type { CaPorts } from './ca-ports.ts';
import { createCaSigner, readCa, readIssuingCas } from './own-ca.ts';

/** A week: S/MIME BR §4.9.7 allows ten days. */
const CRL_VALIDITY_MS = 7 * DAY_MS;
/** For an offline root. S/MIME BR §4.9.7 allows twelve months for a CA that issues only to other CAs. */
const OFFLINE_VALIDITY_MS = 360 * DAY_MS;
const OFFLINE_RENEW_BEFORE_MS = OFFLINE_VALIDITY_MS - 30 * DAY_MS; // So that it is renewed almost whenever the key is available.
/** The most entries (about 50 KB) for a CRL stored whole in the log. Longer ones are rebuilt (own-ca.ts). */
const INLINE_ENTRIES_MAX = 1_000;
/** A gateway can be down for a long weekend before partners see a stale CRL. */
const RENEW_BEFORE_MS = 4 * DAY_MS;

/** Returns true if this call issued a CRL, false if none was due or there is no CA yet. */
export async function ensureCrls(ports: CaPorts, meta: CommandMeta): Promise<boolean> {
  let issued = false;
  let firstError: unknown = null;
  for (const authorityId of (await readIssuingCas(ports)).state.known) {
    try {
      issued = (await ensureCrl(ports, authorityId, meta)) || issued;
    } catch (error) {
      if (!isKeyAbsent(error)) firstError ??= error; // One failure must not block the other CAs' CRLs.
    }
  }
  if (firstError !== null) throw firstError;
  return issued;
}

/** An offline root, or a CA whose token is lost. Waiting would not help, and alerts report both. */
const isKeyAbsent = (error: unknown): boolean =>
  errorCode(error) === 'no-such-key' || errorSubcode(error) === 'hsm-key-lost';

/** `isGoingOffline`: the CA's key is about to be taken offline. */
export async function ensureCrl(
  ports: CaPorts,
  authorityId: string,
  meta: CommandMeta,
  { isGoingOffline = false } = {},
): Promise<boolean> {
  for (let attempt = 0; ; attempt++) {
    const ca = await readCa(ports, authorityId);
    if (!ca) return false;
    const { crl, crlIsDue, isKeyOffline = isGoingOffline } = ca.state;
    const renewBeforeMs = isKeyOffline ? OFFLINE_RENEW_BEFORE_MS : RENEW_BEFORE_MS;
    if (!crlIsDue && crl && crl.nextUpdate >= meta.atMs + renewBeforeMs) return false;
    const thisUpdate = Math.floor(meta.atMs / 1_000) * 1_000; // CRL times are whole seconds.
    const nextUpdate = thisUpdate + (isKeyOffline ? OFFLINE_VALIDITY_MS : CRL_VALIDITY_MS);
    const number = nextCrlNumber(ca.state);
    const entries = crlEntries(ca.state, thisUpdate);
    let signature = new Uint8Array();
    const der = await issueCrl(
      { issuer: ca.certificate, entries, number, thisUpdateMs: thisUpdate, nextUpdateMs: nextUpdate },
      async (scheme, tbs) => {
        signature = Uint8Array.from(await createCaSigner(ports, ca)(scheme, tbs));
        return signature;
      },
    );
    const stream = caStream(authorityId);
    const content =
      entries.length <= INLINE_ENTRIES_MAX
        ? { der: toBase64Url(der) }
        : { signature: toBase64Url(signature), revokedCount: countRevoked(ca.state) };
    const issued = { number, thisUpdate, nextUpdate, ...content, at: meta.atMs };
    const stepMeta = metaForStep(meta, `crl|${authorityId}|${number}`);
    const newEvent = toNewEvent(caDecider, stream, { type: 'CrlIssued', ...issued }, stepMeta, 0);
    if (await tryAppend(ports.ledger, [newEvent], { stream, version: ca.version }, attempt)) return true;
  }
}
