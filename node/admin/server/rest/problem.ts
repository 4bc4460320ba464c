/** REST API errors (RFC 9457): a machine-readable code, a description and a remedy. */

import { TRPCError } from '@trpc/server';
import { getHTTPStatusCodeFromError } from '@trpc/server/http';
import { z } from 'zod';
import { AdminRefusal, type RefusalCode } from '#node/admin/server/api/admin-request.ts';
import { REQUEST_TOO_LARGE } from '#node/admin/server/api/request-guard.ts';

/** The HTTP status and remedy for each code. */
const API_PROBLEMS = {
  'no-token': [
    401,
    'Create a token under Operators > API tokens, and send it as "Authorization: Bearer TOKEN".',
  ],
  'out-of-scope': [403, 'Use a token whose scope includes this procedure and whose creator may call it.'],
  'for-persons': [403, 'Use the admin UI or the command line.'],
  'no-such-procedure': [404, 'Look it up in /api/v1/openapi.json.'],
  'wrong-method': [405, 'Send POST, with the input as JSON.'],
  'invalid-input': [400, 'Correct the input; /api/v1/openapi.json describes it.'],
  'too-large': [413, 'Send a smaller request.'],
  'not-json': [415, 'Send "Content-Type: application/json".'],
  'rate-limited': [429, 'Send the same request again after the number of seconds in Retry-After.'],
  'key-reused': [422, 'Use a new Idempotency-Key for each new request.'],
  'under-way': [409, 'Send the same request again in a moment.'],
  'answer-not-kept': [
    409,
    'Do not repeat the request. If you need the password or file that it created, request a new one with a new key.',
  ],
  'outcome-unknown': [409, 'Check the current state. If something is missing, request it with a new key.'],
  fault: [
    500,
    'Look for "fault" in the log of the web process. Check the current state before you repeat a change.',
  ],
} as const;

const RETRY_LATER_REMEDY = 'Send the same request again later. Run sealgate status to see what is wrong.';
const REMEDIES: Readonly<Partial<Record<RefusalCode, string>>> = {
  unknown: 'Check the name or ID against the corresponding list.',
  'already-known': 'The entry already exists. Update it if it differs.',
  conflict: 'Read the current state, then try again.',
  'needs-consent': 'Have another operator approve the request, then send it again.',
  'last-administrator': 'Add another administrator first.',
  unavailable: RETRY_LATER_REMEDY,
  'not-writable': RETRY_LATER_REMEDY,
};
const DEFAULT_REMEDY = 'Repeating the request will not help. Correct the problem that the detail describes.';

export const problemSchema = z.object({
  title: z.string(),
  status: z.number().int(),
  code: z.string().describe('A stable, machine-readable error code.'),
  detail: z.string().describe('A description of the error.'),
  remedy: z.string().describe('How to resolve the error.'),
  errors: z
    .array(z.object({ pointer: z.string().describe('JSON Pointer into the input.'), detail: z.string() }))
    .optional(),
});
type ProblemBody = Omit<z.infer<typeof problemSchema>, 'title'>;

/** An error raised by the API layer itself rather than by a procedure. */
export class Problem extends Error {
  readonly code: keyof typeof API_PROBLEMS;
  constructor(code: keyof typeof API_PROBLEMS, detail: string) {
    super(detail);
    this.code = code;
  }
}

function apiProblem(code: Problem['code'], detail: string): ProblemBody {
  const [status, remedy] = API_PROBLEMS[code];
  return { status, code, detail, remedy };
}

/** RFC 6901 §3. */
const toJsonPointer = (path: readonly PropertyKey[]): string =>
  path.map((segment) => `/${String(segment).replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');

/** Internal errors reveal no details. */
export function toProblemBody(error: unknown): ProblemBody {
  if (error instanceof Problem) return apiProblem(error.code, error.message);
  const cause = error instanceof TRPCError && error.code === 'BAD_REQUEST' ? error.cause : null;
  if (cause instanceof z.ZodError) {
    const errors = cause.issues.map(({ path, message }) => ({
      pointer: toJsonPointer(path),
      detail: message,
    }));
    const detail = errors.map(({ pointer, detail }) => `${pointer || 'input'}: ${detail}`).join('; ');
    return { ...apiProblem('invalid-input', detail), errors };
  }
  if (error instanceof TRPCError && error.code !== 'INTERNAL_SERVER_ERROR') {
    const code = error.cause instanceof AdminRefusal ? error.cause.code : 'not-allowed';
    const status = getHTTPStatusCodeFromError(error);
    return { status, code, detail: error.message, remedy: REMEDIES[code] ?? DEFAULT_REMEDY };
  }
  if (error instanceof AdminRefusal) {
    // The idempotency key could not be recorded, so the procedure has not run.
    return { status: 503, code: error.code, detail: error.message, remedy: RETRY_LATER_REMEDY };
  }
  // Errors from the HTTP server. Their messages may quote the body, so they are not passed on.
  const { statusCode } = error as { statusCode?: number };
  if (statusCode === 413) return apiProblem('too-large', REQUEST_TOO_LARGE);
  if (statusCode === 415) return apiProblem('not-json', 'The body is not marked as JSON.');
  if (statusCode === 400) return apiProblem('invalid-input', 'The body is not JSON.');
  return apiProblem('fault', 'The gateway encountered an internal error.');
}
