/** Recognises the usual confirmations of SMS providers, for a provider without `successText`. Pure. */

import { bodyText, errorInBody, jsonFields, OUTCOME_FIELD } from '#node/platform/fetch/error-body.ts';

const DEPTH = 5; // Many providers report a status for each message in a list.
/** Created, Accepted and No Content. Unlike 200, a server does not send them by default. */
const EXPLICIT_STATUSES = [201, 202, 204];
const SUCCESS = /^(?:(?:ok|true|success|accepted|queued|sent)(?![\w=])|ID: ?\w)/i;
const DOUBT = /err|fail|false|invalid|\bnot?\b/i;

const isSuccess = (text: string): boolean => SUCCESS.test(text) && !DOUBT.test(text);

/** Why a 2xx response does not confirm the SMS; null if it does. */
export function missingConfirmation(status: number, bytes: Uint8Array): string | null {
  const error = errorInBody(bytes, DEPTH);
  if (error !== null) return error;
  const text = bodyText(bytes);
  if (EXPLICIT_STATUSES.includes(status) || text === '' || isSuccess(text)) return null;
  const fields = jsonFields(text, DEPTH);
  // Status 0 is a success at Vonage, but may be a failure elsewhere.
  const isVonage = fields.some(([name]) => name === 'message-count');
  const outcomes = fields.filter(([name]) => OUTCOME_FIELD.test(name)).map(([, value]) => String(value));
  const isConfirmed =
    outcomes.length > 0 && outcomes.every((value) => (isVonage ? value === '0' : isSuccess(value)));
  return isConfirmed ? null : 'the response is not recognised';
}
