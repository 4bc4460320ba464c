/** Recognises the usual ways in which a server reports a failure in the body of a 2xx response. Pure. */

const WEB_PAGE = /^(?:<!--.*?-->\s*)?<(?:!doctype html|html)/is;
const ERROR_TEXT =
  /^(?:err(?:or)?|fail(?:ed|ure)?|rejected|denied|invalid|unauthori[sz]ed|not ok)(?![a-z])(?!\W*0\b)|^[\w ]{1,60} failed with /i;
const ERROR_FIELD = /^err(?:ors?)?(?:[_-]?(?:code|text|message|msg|description))?$/i;
/** The JSON values of an error field that indicate success. */
const NO_ERROR = /^(?:\[\]|\{\}|"?(?:0*|null|false|ok|none|success|no[ _]?errors?)"?)$/i;

const SUCCESS_FLAG = /^(?:successful|succeeded|accepted)$/i;

export const OUTCOME_FIELD = /^(?:ok|success|status|result)$/i;

export const bodyText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('utf8').trim();

/** The names and values in a JSON text, down to `depth` levels. Empty for any other text. */
export function listJsonFields(text: string, depth: number): [string, unknown][] {
  const collectFields = (value: unknown, levels: number): [string, unknown][] => {
    if (levels === 0 || typeof value !== 'object' || value === null) return [];
    return Object.entries(value).flatMap((field) => [field, ...collectFields(field[1], levels - 1)]);
  };
  try {
    return collectFields(JSON.parse(text), depth);
  } catch {
    return [];
  }
}

function isErrorField([name, value]: [string, unknown]): boolean {
  if (ERROR_FIELD.test(name)) return !NO_ERROR.test(JSON.stringify(value));
  if (SUCCESS_FLAG.test(name)) return value === false;
  return (
    OUTCOME_FIELD.test(name) && (value === false || (typeof value === 'string' && ERROR_TEXT.test(value)))
  );
}

/** Describes the failure without quoting the body, which may echo a secret. Returns null if it shows none. */
export function findErrorInBody(bytes: Uint8Array, depth = 1): string | null {
  const text = bodyText(bytes);
  if (WEB_PAGE.test(text)) return 'the response is a web page';
  const isError = ERROR_TEXT.test(text) || listJsonFields(text, depth).some(isErrorField);
  return isError ? 'the response reports an error' : null;
}
