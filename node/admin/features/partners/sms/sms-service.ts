/** The SMS provider: its settings, a test message, and the alerts about it. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { canKeepSecret, type SmsSettings, smsSetting } from '#domain/partners/sms/sms-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { recordSetting, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import { createSystemMailSigner, createSystemMailWriter } from '#node/mail/notices/system-mail.ts';
import { createSmsSender, type Sms } from '#node/mail/sms/sms.ts';
import { readSmsUsage, usageAt } from '#node/mail/sms/usage.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { parseAllowedNumber } from './phone-numbers-service.ts';

export interface SmsState {
  readonly settings: SmsSettings;
  /** Whether a password or API key is stored. */
  readonly hasSecret: boolean;
}

/**
 * `accepted`: by the provider. `queued`: as a message to the provider. Neither proves that the SMS has arrived.
 * `why` is the reason for a failure.
 */
export type SmsTestResult =
  | { readonly outcome: 'accepted' | 'queued' | 'limited' }
  | { readonly outcome: 'failed'; readonly why: string };

interface Deps extends ServiceDeps {
  readonly fetch: Pick<FetchPort, 'exchange'>;
  readonly directory: UserDirectory;
}

export function smsService(deps: Deps) {
  const { models, keys, layout } = deps;
  let sender: Sms | null = null;

  function createSender(): Sms {
    const { node, hostname } = deps.settings;
    const signSystemMail = createSystemMailSigner(models, { keys, hostname, scratch: layout.scratch });
    return createSmsSender({
      ...deps,
      node,
      write: createSystemMailWriter({ ...deps, hostname, signSystemMail }),
    });
  }

  return {
    async settings(): Promise<SmsState> {
      const { settings, secret } = models.sms.configuration;
      return { settings, hasSecret: secret !== null };
    },
    async set(
      { settings, secret: newSecret }: { settings: SmsSettings; secret?: string | undefined },
      actor: Actor,
    ) {
      const current = models.sms.configuration;
      const storedSecret = canKeepSecret(current.settings.provider, settings.provider)
        ? current.secret
        : null;
      const secret =
        newSecret === undefined ? storedSecret : await sealPassword(keys, newSecret).catch(throwRefusal);
      await recordSetting(deps, smsSetting, { settings, secret }, actor);
    },
    async test({ number }: { number: string }): Promise<SmsTestResult> {
      const { settings } = models.sms.configuration;
      if (!settings.provider) throw new AdminRefusal('not-allowed', 'sms.noProvider');
      const to = parseAllowedNumber(number, settings);
      sender ??= createSender();
      const result = await sender.sendSms({ to, text: `Test message from ${deps.settings.hostname}` });
      if (result.kind === 'failed') return { outcome: 'failed', why: result.detail };
      if (result.kind === 'limited') return { outcome: 'limited' };
      return { outcome: settings.provider.kind === 'mail' ? 'queued' : 'accepted' };
    },
  };
}

/** A failure is reported until an SMS is accepted again, for a day at most. */
export const smsAlerts =
  ({ models, layout }: Pick<ServiceDeps, 'models' | 'layout'>): AlertSource =>
  (nowMs) => {
    const { provider, perDay } = models.sms.configuration.settings;
    if (!provider) return [];
    const { sent, failure } = usageAt(readSmsUsage(layout), nowMs);
    return [
      ...(failure && nowMs - failure.atMs < DAY_MS
        ? [createAlert('amber', 'sms-failing', { why: failure.detail })]
        : []),
      ...(sent >= perDay ? [createAlert('amber', 'sms-limit', { limit: perDay })] : []),
    ];
  };
