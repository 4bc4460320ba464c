/** Hands one SMS to the provider: by an HTTP request through the `fetch` process, or as a message in the queue. */

import { randomUUID } from 'node:crypto';
import { addressField, formatHeaderDate, structuredField, textField } from '#domain/formats/mime/header.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { buildSmsRequest, fillTemplate, type SmsValues } from '#domain/partners/sms/http-request.ts';
import { getCountryCode } from '#domain/partners/sms/phone-number.ts';
import { allowsCountry, type SmsProvider } from '#domain/partners/sms/sms-settings.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { openSecret } from '#node/pki/keys/unseal.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { TracedNotice } from '#node/storage/trace/notice-trace.ts';
import { findConfirmationProblem } from './confirmation.ts';

const TIMEOUT_MS = 8000; // A user is waiting for the page.
const RESPONSE_BYTES_MAX = 65_536;
const QUEUE_MS_MAX = HOUR_MS; // A late code is useless, and the bounce tells the administrator.

export interface ProviderPorts extends Pick<MailContext, 'models' | 'node' | 'nowMs'> {
  readonly keys: Pick<KeysPort, 'openToken'>;
  readonly fetch: Pick<FetchPort, 'exchange'>;
  readonly write: WriteSystemMail;
}

export interface SmsMessage {
  /** In international form. */
  readonly to: string;
  readonly text: string;
  /** Absent for a test message. */
  readonly traceFields?: TracedNotice;
}

/** `sent`: the provider has accepted the SMS, or it is in the queue. `detail` never contains the number, text or secret. */
export type ProviderResult =
  | { readonly kind: 'sent' }
  | {
      readonly kind: 'failed';
      readonly detail: string;
      /** The status was 2xx, and without `successText` the meaning of the body is not certain. */
      readonly isUncertain?: true;
    };

const failed = (detail: string): ProviderResult => ({ kind: 'failed', detail });

export async function sendToProvider(
  ports: ProviderPorts,
  { to, text, traceFields }: SmsMessage,
): Promise<ProviderResult> {
  const { settings, secret } = ports.models.sms.configuration;
  const { provider } = settings;
  if (!provider) return failed('no SMS provider is configured');
  const country = getCountryCode(to);
  if (!allowsCountry(settings, country)) return failed(`the country code +${country} is not allowed`);
  try {
    const values = { number: to, text, secret: secret === null ? '' : await openSecret(ports.keys, secret) };
    return await (provider.kind === 'http'
      ? sendHttpRequest(ports, provider, values)
      : enqueue(ports, provider, values, traceFields));
  } catch (error) {
    const { code, name } = error as Error & { code?: string };
    return failed(`the gateway could not send it (${code ?? name})`);
  }
}

/** The response is not quoted, because providers echo the request. */
async function sendHttpRequest(
  { fetch }: ProviderPorts,
  provider: Extract<SmsProvider, { kind: 'http' }>,
  values: SmsValues,
): Promise<ProviderResult> {
  const limits = { redirects: 'none', timeoutMs: TIMEOUT_MS, bytesMax: RESPONSE_BYTES_MAX } as const;
  const result = await fetch.exchange({ ...buildSmsRequest(provider, values), ...limits });
  if (result.kind === 'refused')
    return failed(
      `not allowed: ${result.detail}; a provider on a private network must be listed in fetch.allowPrivate`,
    );
  if (result.kind !== 'ok') return failed(result.detail.replace(/(https?:\/\/[^\s/?]+)\S*/g, '$1'));
  if (result.status < 200 || result.status > 299) return failed(`HTTP status ${result.status}`);
  const { successText } = provider;
  if (successText === null) {
    const problem = findConfirmationProblem(result.status, result.bytes);
    if (problem === null) return { kind: 'sent' };
    return {
      kind: 'failed',
      detail: `${problem}; if the SMS has arrived, set successText`,
      isUncertain: true,
    };
  }
  if (Buffer.from(result.bytes).includes(successText)) return { kind: 'sent' };
  return failed(`the response does not contain "${successText}"`);
}

/** Plain text only: the provider turns the whole body into the SMS. */
async function enqueue(
  { write, models, node, nowMs }: ProviderPorts,
  { from, ...provider }: Extract<SmsProvider, { kind: 'mail' }>,
  values: SmsValues,
  traceFields: TracedNotice | undefined,
): Promise<ProviderResult> {
  const to = fillTemplate(provider.to, values);
  const header = (messageId: string): Buffer =>
    Buffer.concat([
      structuredField('Date', formatHeaderDate(nowMs())),
      addressField('From', from),
      addressField('To', to),
      textField(
        'Subject',
        fillTemplate(provider.subject, values, (value) => value.replace(/\s+/g, ' ')),
      ),
      structuredField('Message-ID', messageId),
      structuredField('Auto-Submitted', 'auto-generated'),
      structuredField('MIME-Version', '1.0'),
      structuredField('Content-Type', 'text/plain; charset=utf-8'),
      structuredField('Content-Transfer-Encoding', 'quoted-printable'),
    ]);
  const body = Buffer.from(`${values.text.replace(/\r?\n/g, '\r\n')}\r\n`);
  await write({
    id: `sms ${randomUUID()}`,
    spoolId: `${node}.0.sms`,
    kind: 'mail',
    sender: from,
    to,
    zone: models.users.findDomain(to) ? 'inside' : 'outside',
    expiresAtMs: nowMs() + QUEUE_MS_MAX,
    traceFields: traceFields && { ...traceFields, channel: 'sms' },
    buildChunks: (messageId) => [...entityChunks(header(messageId), encodeQuotedPrintable([body]))],
  });
  return { kind: 'sent' };
}
