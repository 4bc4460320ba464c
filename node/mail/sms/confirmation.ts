/** Recognises the usual confirmations of SMS providers, for a provider without `successText`. Pure. */

import { bodyText, findErrorInBody, listJsonFields, OUTCOME_FIELD } from '#node/platform/fetch/error-body.ts';

const JSON_DEPTH_MAX = 5; // Many providers report a status for each message in a list.
/** Created, Accepted and No Content. Unlike 200, a server does not send them by default. */
const EXPLICIT_STATUSES = [201, 202, 204];
const SUCCESS = /^(?:(?:ok|true|success|accepted|queued|sent)(?![\w=])|ID: ?\w)/i;
const FAILURE_HINT = /err|fail|false|invalid|\bnot?\b|^(?:success|accepted|queued|sent)\W+0(?![\w-])/i;
/** As in `Sent to 0/1` and `OK 0 messages`. */
const NONE_SENT = /\s0 ?(?:\/|of |messages?\b|sms\b)/i;
/** Outcomes that confirm only together with an explicit status. */
const IN_PROGRESS = /^(?:created|pending|scheduled|sending|20[0-2])$/i;
/** Texts that confirm only together with an explicit status: Kannel's, the status itself, a message ID, or a status in XML. */
const ACCEPTED_TEXT = /^(?:0: Accepted|3: Queued|created$|[\da-f-]{8,}$)|<status>(?:accepted|queued|sent)</i;
const MESSAGE_LIST = /^(?:recipients|messages)$/i;
/** Further fields with an outcome: Infobip's and ASPSMS's. */
const PROVIDER_FIELDS = ['groupName', 'StatusInfo'];

type JsonFields = ReturnType<typeof listJsonFields>;

/** A field of the response that reports success or failure. */
interface Outcome {
  readonly name: string;
  readonly value: string;
}

const isSuccess = (text: string): boolean =>
  SUCCESS.test(text) && !FAILURE_HINT.test(text) && !NONE_SENT.test(text);

/** Why a 2xx response does not confirm the SMS; null if it does. */
export function findConfirmationProblem(status: number, bytes: Uint8Array): string | null {
  const error = findErrorInBody(bytes, JSON_DEPTH_MAX);
  if (error !== null) return error;
  const text = bodyText(bytes);
  const fields = listJsonFields(text, JSON_DEPTH_MAX);
  if (listsNoMessage(fields)) return 'the response lists no message';
  if (text === '' || isSuccess(text)) return null;
  const isExplicit = EXPLICIT_STATUSES.includes(status);
  if (isExplicit && ACCEPTED_TEXT.test(text)) return null;
  const outcomes = listOutcomes(fields);
  const isExplicitJson = isExplicit && /^[{[]/.test(text);
  const isConfirmed =
    (isExplicitJson || outcomes.length > 0) &&
    outcomes.every((outcome) => isConfirmation(outcome, { fields, isExplicit }));
  return isConfirmed ? null : 'the response is not recognised';
}

function listsNoMessage(fields: JsonFields): boolean {
  return fields.some(
    ([name, value]) => MESSAGE_LIST.test(name) && Array.isArray(value) && value.length === 0,
  );
}

/** Infobip's `status` is an object, whose `groupName` holds the outcome. */
function listOutcomes(fields: JsonFields): Outcome[] {
  return fields
    .filter(([name]) => OUTCOME_FIELD.test(name) || PROVIDER_FIELDS.includes(name))
    .filter(([, value]) => !(value instanceof Object && 'groupName' in value))
    .map(([name, value]) => ({
      name,
      value: String(value instanceof Object && 'type' in value ? value.type : value),
    }));
}

/** One provider's code for success may be a failure elsewhere, so the other fields must identify the provider. */
function isConfirmation(
  { name, value }: Outcome,
  { fields, isExplicit }: { readonly fields: JsonFields; readonly isExplicit: boolean },
): boolean {
  const hasField = (wanted: string): boolean => fields.some(([fieldName]) => fieldName === wanted);
  if (hasField('message-count')) return value === '0'; // Vonage
  if (name === 'groupName') return value === 'PENDING' || value === 'DELIVERED'; // Infobip
  if (name === 'success' && value === '100') return hasField('total_price'); // seven.io
  return isSuccess(value) || (isExplicit && IN_PROGRESS.test(value));
}
