/**
 * ACME Renewal Information (RFC 9773): asks the CA whether a certificate should be replaced early, as it should when the
 * CA is about to revoke it. The advice never postpones a renewal.
 */

import { randomInt } from 'node:crypto';
import { z } from 'zod';
import type { AcmeOrderConfig } from '#domain/admin/system/shared-certificates.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { createHttpExchange, parseJsonBody, readDirectory } from '#node/pki/ca/connectors/acme-client.ts';
import { type ConnectorPorts, readRetryAfter } from '#node/pki/ca/connectors/connector.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const POLL_MS = 6 * HOUR_MS; // §4.3.3: also after an error.
const POLL_MS_MIN = MINUTE_MS; // §4.3.2
const POLL_MS_MAX = DAY_MS;
const MIN_RENEWAL_INTERVAL_MS = 12 * HOUR_MS; // A CA that wants every certificate replaced at once must not cause a loop.

const timestampSchema = z.iso.datetime({ offset: true }).transform(Date.parse);
const infoSchema = z.object({
  suggestedWindow: z
    .object({ start: timestampSchema, end: timestampSchema })
    .refine(({ start, end }) => start < end),
});

/** §4.1. Null if the first certificate in `pem` has no authority key identifier. */
export function certificateId(pem: string): string | null {
  const [first] = readCertificateFile(Buffer.from(pem));
  if (!first) return null;
  const { extensions, serialOctets } = readCertificate(first.der);
  if (!extensions.authorityKeyId) return null;
  const parts = [extensions.authorityKeyId, serialOctets];
  return parts.map((part) => Buffer.from(part).toString('base64url')).join('.');
}

/** Whether to renew the certificate `pem` now. The caller must then do so. Contacts the CA only a few times a day. */
export type RenewalAdvice = (terms: AcmeOrderConfig, pem: string) => Promise<boolean>;

interface Advice {
  readonly pem: string;
  readonly nextCheckAtMs: number;
  readonly renewAtMs: number;
}

export function createRenewalAdvice(ports: ConnectorPorts & { readonly log: Log }): RenewalAdvice {
  const { nowMs, log } = ports;
  /** By order ID. */
  const adviceByOrder = new Map<string, Advice>();
  const lastRenewedAtMs = new Map<string, number>();
  const windowFraction = randomInt(1000) / 1000; // §4.2: a random time in the window, which stays the same while the window does.

  async function fetchAdvice(
    { directory: url, trust }: AcmeOrderConfig,
    pem: string,
  ): Promise<Partial<Advice>> {
    const exchange = createHttpExchange(ports, { trust });
    const { renewalInfo } = await readDirectory(exchange, url);
    const id = certificateId(pem);
    if (renewalInfo === undefined || id === null) return {};
    const response = await exchange('GET', `${renewalInfo.replace(/\/$/, '')}/${id}`);
    const window = infoSchema.safeParse(parseJsonBody(response)).data?.suggestedWindow;
    if (response.status !== 200 || !window)
      throw new Error(`invalid response (HTTP status ${response.status})`);
    const waitMs = (readRetryAfter(response, nowMs()) ?? nowMs() + POLL_MS) - nowMs();
    return {
      nextCheckAtMs: nowMs() + Math.min(Math.max(waitMs, POLL_MS_MIN), POLL_MS_MAX),
      renewAtMs: window.start + windowFraction * (window.end - window.start),
    };
  }

  return async (terms, pem) => {
    const cached = adviceByOrder.get(terms.id);
    let advice = cached?.pem === pem ? cached : { pem, nextCheckAtMs: 0, renewAtMs: Infinity };
    if (advice.nextCheckAtMs <= nowMs()) {
      const fresh = await fetchAdvice(terms, pem).catch((error: Error) => {
        log.warn({ url: terms.directory, error: error.message }, 'ACME renewal information is unavailable');
        return {};
      });
      advice = { ...advice, nextCheckAtMs: nowMs() + POLL_MS, ...fresh };
      adviceByOrder.set(terms.id, advice);
    }
    if (nowMs() < Math.max(advice.renewAtMs, (lastRenewedAtMs.get(terms.id) ?? 0) + MIN_RENEWAL_INTERVAL_MS))
      return false;
    lastRenewedAtMs.set(terms.id, nowMs());
    return true;
  };
}
