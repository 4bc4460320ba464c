/** Sends SMS to external users, within limits that bound the cost of abuse. */

import { randomUUID } from 'node:crypto';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { findRecordFromOtherSenders } from '#domain/partners/sms/number-source.ts';
import { allowsCountry } from '#domain/partners/sms/sms-settings.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import {
  type NoticeResult,
  type NoticeTracePorts,
  noticeTraceId,
  traceNotice,
} from '#node/storage/trace/notice-trace.ts';
import { lookUpNumber, type NumberPorts } from './phone-numbers.ts';
import { type ProviderPorts, type ProviderResult, type SmsMessage, sendToProvider } from './providers.ts';
import { readSmsUsage, type SmsUsage, usageAt, writeSmsUsage } from './usage.ts';

const NUMBERS_MAX = 10_000; // Beyond this, the oldest counts are forgotten. The daily limit still applies.

type SmsResult = ProviderResult | { readonly kind: 'limited' };

type SmsPorts = NumberPorts & ProviderPorts & NoticeTracePorts & Pick<MailContext, 'layout' | 'log'>;

export interface Sms {
  /** In international form. Null if there is no provider, no number for this sender, or one in a country that is not allowed. */
  findPhoneNumber(address: string, sender: string): Promise<string | null>;
  /** Never rejects. With `limited`, nothing was sent. */
  sendSms(message: SmsMessage): Promise<SmsResult>;
}

/** Enough for a sign-in code, which the user can request again. A password needs `sent`. */
export const mayHaveBeenSent = (result: SmsResult): boolean =>
  result.kind === 'sent' || (result.kind === 'failed' && result.isUncertain === true);

/** Counts messages against the daily limit and the hourly limit for each number. */
class SmsQuota {
  readonly #ports: SmsPorts;
  /** The times of the recent attempts for each number. */
  readonly #attempts = boundedCache<number[]>(NUMBERS_MAX);
  /** The last state that could not be saved. Otherwise the file is used, because `web` also sends (test messages). */
  #unsaved: SmsUsage | null = null;

  constructor(ports: SmsPorts) {
    this.#ports = ports;
  }

  /** Counts one message, or names the limit that it would exceed. */
  take(number: string, atMs: number): { readonly exceededLimit: string | null } {
    const { perDay, perNumberPerHour } = this.#ports.models.sms.configuration.settings;
    const { sent } = this.#readUsage();
    const recent = (this.#attempts.get(number) ?? []).filter((ms) => Math.abs(atMs - ms) < HOUR_MS);
    if (sent >= perDay) return { exceededLimit: 'daily SMS limit' };
    if (recent.length >= perNumberPerHour) return { exceededLimit: 'hourly SMS limit for this number' };
    this.#attempts.set(number, [...recent, atMs]);
    this.#updateUsage({ sent: sent + 1 });
    return { exceededLimit: null };
  }

  /** The usage file also has the last failure, until a message succeeds. */
  recordResult(result: ProviderResult, atMs: number): void {
    this.#updateUsage({ failure: result.kind === 'failed' ? { atMs, detail: result.detail } : null });
  }

  #readUsage(): SmsUsage {
    const { layout, nowMs } = this.#ports;
    return usageAt(this.#unsaved ?? readSmsUsage(layout), nowMs());
  }

  #updateUsage(change: Partial<SmsUsage>): void {
    const { layout, log } = this.#ports;
    this.#unsaved = { ...this.#readUsage(), ...change };
    try {
      writeSmsUsage(layout, this.#unsaved);
      this.#unsaved = null;
    } catch (error) {
      log.warn({ error: (error as Error).message }, 'cannot save the SMS count');
    }
  }
}

export function createSmsSender(ports: SmsPorts): Sms {
  const { models, log, nowMs } = ports;
  const quota = new SmsQuota(ports);
  return {
    async findPhoneNumber(address, sender) {
      const { settings } = models.sms.configuration;
      if (!settings.provider) return null;
      const { source, number } = await lookUpNumber(ports, address);
      if (findRecordFromOtherSenders(source, sender)) return null;
      return 'country' in source && allowsCountry(settings, source.country) ? number : null;
    },

    async sendSms(message) {
      const { provider } = models.sms.configuration.settings;
      const atMs = nowMs();
      const trace = (event: NoticeResult['event'], reply: string): void =>
        traceSms(ports, message, { atMs, event, reply });
      // Counted first and whatever the result: requests run concurrently, and one that times out may still be charged.
      const { exceededLimit } = quota.take(message.to, atMs);
      if (exceededLimit !== null) {
        trace('bounced', `not sent: the ${exceededLimit} has been reached`);
        return { kind: 'limited' };
      }
      const result = await sendToProvider(ports, message);
      if (result.kind === 'failed') log.warn({ detail: result.detail }, 'cannot send an SMS');
      quota.recordResult(result, atMs);
      if (result.kind === 'failed') trace(result.isUncertain ? 'deferred' : 'bounced', result.detail);
      // An email to the provider is traced by the queue.
      else if (provider?.kind === 'http') trace('delivered', 'accepted by the SMS provider');
      return result;
    },
  };
}

function traceSms(
  ports: SmsPorts,
  { traceFields }: SmsMessage,
  { atMs, event, reply }: { atMs: number; event: NoticeResult['event']; reply: string },
): void {
  if (!traceFields) return;
  const { provider } = ports.models.sms.configuration.settings;
  const nextHop = provider?.kind === 'http' ? (URL.parse(provider.url)?.hostname ?? '') : '';
  const result = { event, nextHop, reply };
  traceNotice(ports, noticeTraceId(randomUUID()), { ...traceFields, atMs, channel: 'sms', result });
}
