/**
 * Runs a change once per idempotency key, on whichever gateway receives it, and replays its response
 * (docs/development/adr/0015-idempotency-keys.md).
 *
 * A procedure never runs again once it has recorded something: one that generates a password would return a password
 * that is not in the event log. Errors: `Problem`, `AdminRefusal` if the event log is not writable, and whatever `run`
 * rejects with.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes, randomUUID } from 'node:crypto';
import {
  type ApiRequest,
  type ApiRequestCommand,
  apiRequestDecider,
  apiRequestStream,
  type RequestOutcome,
} from '#domain/admin/api-tokens/api-request.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import { Problem, toProblemBody } from './problem.ts';
import { ResponseCache } from './response-cache.ts';

const IN_PROGRESS_MS = 15 * MINUTE_MS; // No procedure takes this long, so the gateway that started it is gone.
const STORED_CHARS_MAX = 32 * 1024; // Limits a response that is stored in the event log, where it stays for good.
const SCAN_BATCH_EVENTS = 500;
const SCAN_EVENTS_MAX = 20_000n; // About 200 ms.
const STREAM_ID_CHARS = 32; // 128 bits, in hex.
const IV_BYTES = 12;
const TAG_BYTES = 16;

interface KeyedRequest {
  /** The token and key as sent by the client. */
  readonly token: string;
  readonly key: string;
  readonly actor: string;
  readonly procedure: string;
  /** From the procedure's declaration. */
  readonly storesResponse?: true | undefined;
  readonly input: unknown;
}

type Deps = Pick<ServiceDeps, 'ledger' | 'log' | 'nowMs'>;

export function createIdempotentRunner(
  deps: Deps,
): (request: KeyedRequest, run: () => Promise<string>) => Promise<{ json: string; isReplay: boolean }> {
  const { ledger, log, nowMs } = deps;
  const cache = new ResponseCache();
  return async (request, run) => {
    const { actor, procedure } = request;
    const stream = apiRequestStream(
      deriveSecret(request, 'stream').toString('hex').slice(0, STREAM_ID_CHARS),
    );
    const digest = deriveSecret(request, `input ${procedure} ${sortedJson(request.input)}`).toString('hex');
    const executeCommand = (command: ApiRequestCommand) =>
      execute(ledger, apiRequestDecider, stream, command, {
        actor,
        reason: '',
        requestId: randomUUID(),
        atMs: command.at,
      });
    const previous = await loadState(ledger, apiRequestDecider, stream).catch(throwRefusal);
    if (previous.started !== null && previous.started.digest !== digest)
      throw new Problem('key-reused', 'This Idempotency-Key was used for another procedure or input.');
    const stored = cache.get(stream) ?? previous.ended?.answer ?? null;
    if (stored !== null) return { json: decryptResponse(request, stored), isReplay: true };
    await rejectRepeatedRun(deps, previous, actor).catch(throwRefusal);

    const attempt = previous.attempts + 1;
    const position = String((await ledger.head().catch(throwRefusal)).position);
    const begin = { type: 'BeginApiRequest', attempt, procedure, digest, position, at: nowMs() } as const;
    const started = await executeCommand(begin).catch(throwRefusal);
    if (started.kind === 'refused') throw inProgressProblem();
    // The caller gets the outcome even if recording it fails. A retry then finds an unfinished attempt.
    const recordEnd = (outcome: RequestOutcome, response: string | null): Promise<unknown> =>
      executeCommand({ type: 'EndApiRequest', attempt, outcome, answer: response, at: nowMs() }).catch(
        (error: Error) =>
          log.warn({ actor, procedure, error: error.message }, 'cannot record the end of a request'),
      );
    const json = await run().catch(async (error: unknown) => {
      await recordEnd(toProblemBody(error).status >= 500 ? 'interrupted' : 'refused', null);
      throw error;
    });
    const response = encryptResponse(request, json);
    cache.set(stream, response);
    const mayStore = (json === 'null' || request.storesResponse) && response.length <= STORED_CHARS_MAX;
    await recordEnd('done', mayStore ? response : null);
    return { json, isReplay: false };
  };
}

const inProgressProblem = (): Problem =>
  new Problem('under-way', 'A request with this Idempotency-Key is in progress.');

async function rejectRepeatedRun(deps: Deps, { started, ended }: ApiRequest, actor: string): Promise<void> {
  if (started === null || ended?.outcome === 'refused') return;
  if (ended?.outcome === 'done')
    throw new Problem(
      'answer-not-kept',
      'This request has completed. Its response was not stored because it is large or may contain a secret.',
    );
  if (ended === null && deps.nowMs() - started.at < IN_PROGRESS_MS) throw inProgressProblem();
  if (await mayHaveRecorded(deps, actor, BigInt(started.position))) {
    const detail = `This request was interrupted and may have completed. See this token's events after position ${started.position}.`;
    throw new Problem('outcome-unknown', detail);
  }
}

/** Returns false only if the token has definitely recorded nothing after `position`. */
async function mayHaveRecorded({ ledger }: Deps, actor: string, position: bigint): Promise<boolean> {
  for (let from = position + 1n; from < position + SCAN_EVENTS_MAX;) {
    const events = await ledger.read(from, SCAN_BATCH_EVENTS);
    if (events.length === 0) return false;
    if (events.some((event) => event.actor === actor && !event.stream.startsWith(apiRequestStream(''))))
      return true;
    from += BigInt(events.length);
  }
  return true;
}

/** Derives a secret from the token and the key, which only the client has. */
const deriveSecret = ({ token, key }: KeyedRequest, purpose: string): Buffer =>
  createHmac('sha256', token).update(`${key}\n${purpose}`).digest();

/** Serialises with sorted keys, so that field order does not matter. */
const sortedJson = (input: unknown): string =>
  JSON.stringify(input ?? {}, (_name, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );

function encryptResponse(request: KeyedRequest, json: string): string {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv('aes-256-gcm', deriveSecret(request, 'answer'), iv);
  return Buffer.concat([iv, cipher.update(json, 'utf8'), cipher.final(), cipher.getAuthTag()]).toString(
    'base64url',
  );
}

function decryptResponse(request: KeyedRequest, response: string): string {
  const bytes = Buffer.from(response, 'base64url');
  const cipher = createDecipheriv(
    'aes-256-gcm',
    deriveSecret(request, 'answer'),
    bytes.subarray(0, IV_BYTES),
  );
  cipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([cipher.update(bytes.subarray(IV_BYTES, -TAG_BYTES)), cipher.final()]).toString(
    'utf8',
  );
}
