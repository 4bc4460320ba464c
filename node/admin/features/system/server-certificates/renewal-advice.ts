/**
 * ACME Renewal Information (RFC 9773): asks the CA whether a certificate should be replaced early, as it should when the
 * CA is about to revoke it. The advice never postpones a renewal.
 */

import { randomInt } from 'node:crypto';
import { z } from 'zod';
import type { AcmeTerms } from '#domain/admin/system/shared-certificates.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { certificatesInFile } from '#node/formats/crypto/key-file.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { httpExchange, jsonOf, readDirectory } from '#node/pki/ca/connectors/acme-client.ts';
import { type ConnectorPorts, retryAfter } from '#node/pki/ca/connectors/connector.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const POLL_MS = 6 * HOUR_MS; // §4.3.3: also after an error.
const POLL_MS_MIN = MINUTE_MS; // §4.3.2
const POLL_MS_MAX = DAY_MS;
const PAUSE_MS = 12 * HOUR_MS; // A CA that wants every certificate replaced at once must not cause a loop.

const instant = z.iso.datetime({ offset: true }).transform(Date.parse);
const infoSchema = z.object({
  suggestedWindow: z.object({ start: instant, end: instant }).refine(({ start, end }) => start < end),
});

/** §4.1. Null if the first certificate in `pem` has no authority key identifier. */
export function certificateId(pem: string): string | null {
  const [first] = certificatesInFile(Buffer.from(pem));
  if (!first) return null;
  const { extensions, serialOctets } = readCertificate(first.der);
  if (!extensions.authorityKeyId) return null;
  const parts = [extensions.authorityKeyId, serialOctets];
  return parts.map((part) => Buffer.from(part).toString('base64url')).join('.');
}

/** Whether to renew the certificate `pem` now. The caller must then do so. Contacts the CA only a few times a day. */
export type RenewalAdvice = (terms: AcmeTerms, pem: string) => Promise<boolean>;

interface Advice {
  readonly pem: string;
  readonly askAtMs: number;
  readonly renewAtMs: number;
}

export function renewalAdvice(ports: ConnectorPorts & { readonly log: Log }): RenewalAdvice {
  const { nowMs, log } = ports;
  /** By order ID. */
  const advices = new Map<string, Advice>();
  const followedAtMs = new Map<string, number>();
  const share = randomInt(1000) / 1000; // §4.2: a random time in the window, which stays the same while the window does.

  async function ask({ directory: url, trust }: AcmeTerms, pem: string): Promise<Partial<Advice>> {
    const exchange = httpExchange(ports, { trust });
    const { renewalInfo } = await readDirectory(exchange, url);
    const id = certificateId(pem);
    if (renewalInfo === undefined || id === null) return {};
    const response = await exchange('GET', `${renewalInfo.replace(/\/$/, '')}/${id}`);
    const window = infoSchema.safeParse(jsonOf(response)).data?.suggestedWindow;
    if (response.status !== 200 || !window)
      throw new Error(`invalid response (HTTP status ${response.status})`);
    const waitMs = (retryAfter(response, nowMs()) ?? nowMs() + POLL_MS) - nowMs();
    return {
      askAtMs: nowMs() + Math.min(Math.max(waitMs, POLL_MS_MIN), POLL_MS_MAX),
      renewAtMs: window.start + share * (window.end - window.start),
    };
  }

  return async (terms, pem) => {
    const known = advices.get(terms.id);
    let advice = known?.pem === pem ? known : { pem, askAtMs: 0, renewAtMs: Infinity };
    if (advice.askAtMs <= nowMs()) {
      const fresh = await ask(terms, pem).catch((error: Error) => {
        log.warn({ url: terms.directory, error: error.message }, 'ACME renewal information is unavailable');
        return {};
      });
      advice = { ...advice, askAtMs: nowMs() + POLL_MS, ...fresh };
      advices.set(terms.id, advice);
    }
    if (nowMs() < Math.max(advice.renewAtMs, (followedAtMs.get(terms.id) ?? 0) + PAUSE_MS)) return false;
    followedAtMs.set(terms.id, nowMs());
    return true;
  };
}
