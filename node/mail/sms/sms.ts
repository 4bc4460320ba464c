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

export interface Sms {
  /** In international form. Null if there is no provider, no number for this sender, or one in a country that is not allowed. */
  findPhoneNumber(address: string, sender: string): Promise<string | null>;
  /** Never rejects. With `limited`, nothing was sent. */
  sendSms(message: SmsMessage): Promise<ProviderResult | { readonly kind: 'limited' }>;
}

/** Enough for a sign-in code, which the user can request again. A password needs `sent`. */
export const mayHaveBeenSent = (result: Awaited<ReturnType<Sms['sendSms']>>): boolean =>
  result.kind === 'sent' || (result.kind === 'failed' && result.isUncertain === true);

export function createSmsSender(
  ports: NumberPorts & ProviderPorts & NoticeTracePorts & Pick<MailContext, 'layout' | 'log'>,
): Sms {
  const { models, layout, log, nowMs } = ports;
  /** The times of the recent attempts for each number. */
  const attempts = boundedCache<number[]>(NUMBERS_MAX);
  /** The last state that could not be saved. Otherwise the file is used, because `web` also sends (test messages). */
  let unsaved: SmsUsage | null = null;
  const currentUsage = (): SmsUsage => usageAt(unsaved ?? readSmsUsage(layout), nowMs());

  function updateUsage(change: Partial<SmsUsage>): void {
    unsaved = { ...currentUsage(), ...change };
    try {
      writeSmsUsage(layout, unsaved);
      unsaved = null;
    } catch (error) {
      log.warn({ error: (error as Error).message }, 'cannot save the SMS count');
    }
  }

  function trace(
    { traceFields }: SmsMessage,
    atMs: number,
    event: NoticeResult['event'],
    reply: string,
  ): void {
    if (!traceFields) return;
    const { provider } = models.sms.configuration.settings;
    const nextHop = provider?.kind === 'http' ? (URL.parse(provider.url)?.hostname ?? '') : '';
    const result = { event, nextHop, reply };
    traceNotice(ports, noticeTraceId(randomUUID()), { ...traceFields, atMs, channel: 'sms', result });
  }

  return {
    async findPhoneNumber(address, sender) {
      const { settings } = models.sms.configuration;
      if (!settings.provider) return null;
      const { source, number } = await lookUpNumber(ports, address);
      if (findRecordFromOtherSenders(source, sender)) return null;
      return 'country' in source && allowsCountry(settings, source.country) ? number : null;
    },

    async sendSms(message) {
      const { provider, perDay, perNumberPerHour } = models.sms.configuration.settings;
      const atMs = nowMs();
      const usage = currentUsage();
      const recent = (attempts.get(message.to) ?? []).filter((ms) => Math.abs(atMs - ms) < HOUR_MS);
      if (usage.sent >= perDay || recent.length >= perNumberPerHour) {
        const limit = usage.sent >= perDay ? 'daily SMS limit' : 'hourly SMS limit for this number';
        trace(message, atMs, 'bounced', `not sent: the ${limit} has been reached`);
        return { kind: 'limited' };
      }
      // Counted first and whatever the result: requests run concurrently, and one that times out may still be charged.
      attempts.set(message.to, [...recent, atMs]);
      updateUsage({ sent: usage.sent + 1 });
      const result = await sendToProvider(ports, message);
      if (result.kind === 'failed') log.warn({ detail: result.detail }, 'cannot send an SMS');
      updateUsage({ failure: result.kind === 'failed' ? { atMs, detail: result.detail } : null });
      if (result.kind === 'failed')
        trace(message, atMs, result.isUncertain ? 'deferred' : 'bounced', result.detail);
      // An email to the provider is traced by the queue.
      else if (provider?.kind === 'http') trace(message, atMs, 'delivered', 'accepted by the SMS provider');
      return result;
    },
  };
}
