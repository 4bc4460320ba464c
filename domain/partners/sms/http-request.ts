/** Fills in the templates of an SMS provider. Each value is escaped for its context. */

import { Buffer } from 'node:buffer';
import type { SmsProvider } from './sms-settings.ts';

export interface SmsValues {
  /** In international form. */
  readonly number: string;
  readonly text: string;
  readonly secret: string;
}

/** A single pass, so that a value is never mistaken for a placeholder. */
export function fillTemplate(
  template: string,
  values: SmsValues,
  encode = (value: string): string => value,
): string {
  const placeholders = { ...values, digits: values.number.slice(1) };
  return template.replace(/\{(number|digits|text|secret)\}/g, (_, name: keyof typeof placeholders) =>
    encode(placeholders[name].toWellFormed()),
  );
}

const BODIES = {
  form: { type: 'application/x-www-form-urlencoded', encode: encodeURIComponent },
  json: { type: 'application/json', encode: (value: string): string => JSON.stringify(value).slice(1, -1) },
};

export function buildSmsRequest(provider: Extract<SmsProvider, { kind: 'http' }>, values: SmsValues) {
  const { request, user } = provider;
  const body = request === 'get' ? null : BODIES[request];
  const credentials = Buffer.from(`${user}:${values.secret}`).toString('base64');
  const customHeaders = provider.headers.map((line) => {
    const colon = line.indexOf(':');
    const value = line.slice(colon + 2).replaceAll('{secret}', () => values.secret);
    return [line.slice(0, colon).toLowerCase(), value] as const;
  });
  const headers: Record<string, string> = {
    ...(body && { 'content-type': body.type }),
    ...(user !== null && { authorization: `Basic ${credentials}` }),
    ...Object.fromEntries(customHeaders),
  };
  return {
    method: body ? ('POST' as const) : ('GET' as const),
    url: fillTemplate(provider.url, values, encodeURIComponent),
    headers,
    ...(body && { body: Buffer.from(fillTemplate(provider.body, values, body.encode)) }),
  };
}
