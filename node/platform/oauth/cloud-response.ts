/** Parses the JSON responses of Microsoft's and Google's services, and describes their failures. */
import type { z } from 'zod';
import { toSingleLine } from '#domain/users/cell-values.ts';
import type { FetchFailure } from '#node/platform/fetch/port.ts';

const PROVIDER_TEXT_CHARS_MAX = 200;

export type CloudFailureReason = 'sign-in' | 'secret-expired' | 'permission' | 'throttled' | 'other';

export class CloudFailure extends Error {
  /** The kind of API error, or the network failure if there was no response. */
  readonly reason: CloudFailureReason | FetchFailure;
  readonly retryAtMs: number | undefined;

  constructor(reason: CloudFailureReason | FetchFailure, message: string, retryAtMs?: number) {
    super(message);
    this.reason = reason;
    this.retryAtMs = retryAtMs;
  }
}

export interface ApiResponse {
  readonly status: number;
  /** Undefined unless it is JSON. */
  readonly body: unknown;
}

/** The provider's text is untrusted, and ends up in alerts. */
export const sanitiseProviderText = (text: string): string =>
  toSingleLine(text.split(/[\r\n]| Trace ID:/)[0]!).slice(0, PROVIDER_TEXT_CHARS_MAX);

export function parseApiResponse<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body);
  if (result.success) return result.data;
  const path = result.error.issues[0]?.path.join('.');
  throw new CloudFailure('other', `the response is not in the expected format${path ? ` (${path})` : ''}`);
}

export function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch {
    return undefined;
  }
}
