/**
 * Calls the admin API of the running gateway over its local socket.
 *
 * Anyone who can open the socket already owns the gateway's files, so no sign-in is needed. A caller who supplies an operator's
 * credentials acts as that operator, which four-eyes approval requires. Every failure is a `CommandFailed` with a message for the user.
 */

import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { request } from 'node:http';
import { TRPCClientError } from '@trpc/client';
import type { AdminRouter } from '#node/admin/server/admin-router.ts';
import type { InvalidField } from '#node/admin/server/api/invalid-field.ts';
import {
  AT_HEADER,
  BODY_BYTES_MAX,
  CODE_HEADER,
  KEEP_FORMAT_HEADER,
  MAY_DELIVER_HEADER,
  REQUEST_HEADER,
  REQUEST_TOO_LARGE,
  SYSTEM_USER_HEADER,
  UNCONFIRMED_HEADER,
} from '#node/admin/server/api/request-guard.ts';
import type { UnconfirmedChange } from '#node/admin/server/api/unconfirmed-change.ts';
import { isWitness } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { isWebmailOnly } from '#node/platform/config/webmail-only.ts';
import { startCommand } from '#node/platform/runtime/unit.ts';

const BAD_CREDENTIALS =
  'Incorrect operator name or password. With two-factor authentication, also pass an unused code: --operator-code CODE';

/** A field of a request that failed validation. `field` is its dotted path. */
export interface RejectedValue extends InvalidField {
  readonly value?: unknown;
}

/** Ends the command with exit code 1 and this text. The tRPC client would wrap an error of any other base class. */
export class CommandFailed extends TRPCClientError<AdminRouter> {
  /** The error code, if the gateway refused the request. */
  readonly refusal: string | null;
  readonly invalid: readonly RejectedValue[];
  constructor(message: string, refusal: string | null = null, invalid: readonly RejectedValue[] = []) {
    super(message);
    Object.setPrototypeOf(this, new.target.prototype); // The base class sets its own.
    this.refusal = refusal;
    this.invalid = invalid;
  }
}

/** The admin server could not be reached, so the call has changed nothing. */
export class NoGatewayError extends CommandFailed {}

/** For `catch`, where a command can continue without the result. */
export function nullIfFailed(error: unknown): null {
  if (error instanceof CommandFailed) return null;
  throw error;
}

export function isAccessDenied(path: string): boolean {
  try {
    statSync(path);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

/** The `refusal` of every command that needs a gateway and is run on a witness. */
export const ON_WITNESS = 'on-witness';

export function noGatewayError(layout: Layout): CommandFailed {
  const denied = [SETTINGS_FILE, layout.webSocket].find(isAccessDenied);
  if (denied !== undefined)
    return new CommandFailed(
      `Permission denied: ${denied}. Run the command as the gateway's user or as root: sudo sealgate …`,
    );
  if (!isAccessDenied(layout.clusterFile) && isWitness(layout))
    return new CommandFailed(
      'This machine is a witness, which only votes. Run the command on a gateway.',
      ON_WITNESS,
    );
  if (isWebmailOnly(layout))
    return new CommandFailed('This machine runs only a webmail server. Run the command on a gateway.');
  return new NoGatewayError(
    `No gateway is responding in ${layout.root}. Is it running (${startCommand(layout.root)}), and is this its data directory?`,
  );
}

/** The gateway has received a change, or may have, but has not said what became of it. */
const outcomeUnknownError = (): CommandFailed =>
  new CommandFailed(
    'The connection to the gateway was lost, so it is not known whether the command took effect. When the gateway responds again, check with: sealgate audit',
  );

export interface AdminClient {
  query<T>(procedure: string, input?: unknown): Promise<T>;
  mutate<T>(procedure: string, input: unknown): Promise<T>;
}

export interface OperatorPassword {
  readonly name: string;
  readonly password: string;
  /** A code from the authenticator app, or a recovery code. */
  readonly code?: string | undefined;
}

interface AdminClientOptions {
  /** The point in time that every call refers to. */
  readonly at?: string | null;
  /** The system user to name in the audit log. */
  readonly systemUser?: string | null;
  /** Called with a warning before a change that rules out a downgrade. Rejects to prevent the change. */
  readonly confirmNewFormat?: ((warning: string) => Promise<void>) | undefined;
  /** Called after a change that some gateways lack. */
  readonly onUnconfirmed?: (change: UnconfirmedChange) => void;
}

/** The header fields that all requests of one client share. */
function buildClientHeaders(
  operator: OperatorPassword | null,
  { at = null, systemUser = null }: AdminClientOptions,
): Record<string, string> {
  const credentials =
    operator && Buffer.from(`${operator.name}:${operator.password}`, 'utf8').toString('base64');
  const code = operator?.code && `${randomUUID()} ${operator.code.replace(/[^\w-]/g, '')}`;
  return {
    [REQUEST_HEADER]: 'cli',
    ...(systemUser === null ? {} : { [SYSTEM_USER_HEADER]: systemUser.replace(/[^ -~]/g, '?') }),
    ...(at === null ? {} : { [AT_HEADER]: at }),
    ...(credentials === null ? {} : { authorization: `Basic ${credentials}` }),
    ...(code ? { [CODE_HEADER]: code } : {}),
  };
}

export function createAdminClient(
  layout: Layout,
  operator: OperatorPassword | null = null,
  options: AdminClientOptions = {},
): AdminClient {
  const { confirmNewFormat, onUnconfirmed } = options;
  const connection: Connection = {
    layout,
    headers: buildClientHeaders(operator, options),
    hasOperator: operator !== null,
    onUnconfirmed,
  };
  return {
    query: (procedure, input) => {
      const search = input === undefined ? '' : `?input=${encodeURIComponent(JSON.stringify(input))}`;
      return call(connection, { method: 'GET', path: `/trpc/${procedure}${search}`, input });
    },
    async mutate<T>(procedure: string, input: unknown): Promise<T> {
      const mutation: Call = { method: 'POST', path: `/trpc/${procedure}`, input };
      try {
        return await call<T>(connection, { ...mutation, keepsFormat: confirmNewFormat !== undefined });
      } catch (error) {
        if (!(error instanceof CommandFailed) || error.refusal !== 'ends-downgrade') throw error;
        await confirmNewFormat?.(error.message);
        return call<T>(connection, mutation);
      }
    },
  };
}

interface Connection {
  readonly layout: Layout;
  readonly headers: Readonly<Record<string, string>>;
  readonly hasOperator: boolean;
  readonly onUnconfirmed: AdminClientOptions['onUnconfirmed'];
}

interface Call {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly input: unknown;
  /** Makes the gateway refuse a change that would rule out a downgrade. */
  readonly keepsFormat?: boolean;
}

async function call<T>(connection: Connection, details: Call): Promise<T> {
  const { status, body } = await exchange(connection, details);
  if (status === 401 && connection.hasOperator) throw new CommandFailed(BAD_CREDENTIALS);
  try {
    return unwrapResponse<T>(JSON.parse(body.toString('utf8')), details.input);
  } catch (error) {
    if (error instanceof CommandFailed) throw error;
    throw new CommandFailed(
      `Invalid response on ${connection.layout.webSocket}. Check that this program and the gateway are the same version.`,
    );
  }
}

/** Sends one request, and reads the whole response. */
function exchange(
  { layout, headers: clientHeaders, onUnconfirmed }: Connection,
  { method, path, input, keepsFormat }: Call,
): Promise<{ status: number | undefined; body: Buffer }> {
  return new Promise((resolve, reject) => {
    const body = method === 'POST' ? JSON.stringify(input) : null;
    // The gateway would close the connection mid-request, which looks as if it were not running.
    if (Buffer.byteLength(body ?? '') > BODY_BYTES_MAX) return reject(new CommandFailed(REQUEST_TOO_LARGE));
    const headers = {
      ...clientHeaders,
      ...(keepsFormat ? { [KEEP_FORMAT_HEADER]: '1' } : {}),
      ...(body === null ? {} : { 'content-type': 'application/json' }),
    };
    const onError = ({ syscall }: NodeJS.ErrnoException): void =>
      reject(method === 'POST' && syscall !== 'connect' ? outcomeUnknownError() : noGatewayError(layout));
    const outgoing = request({ socketPath: layout.webSocket, method, path, headers }, (response) => {
      const gateways = response.headers[UNCONFIRMED_HEADER]?.toString().split(', ');
      if (gateways) onUnconfirmed?.({ gateways, stopsMessages: MAY_DELIVER_HEADER in response.headers });
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('error', onError);
      response.on('end', () => resolve({ status: response.statusCode, body: Buffer.concat(chunks) }));
    });
    outgoing.on('error', onError);
    outgoing.end(body ?? undefined);
  });
}

interface ApiResponse {
  readonly result?: { readonly data: unknown };
  readonly error?: {
    readonly message: string;
    readonly data?: {
      readonly refusal?: string | null;
      readonly invalid?: readonly InvalidField[] | null;
    };
  };
}

function unwrapResponse<T>({ result, error }: ApiResponse, input: unknown): T {
  if (result) return result.data as T;
  const valueAt = (field: string) => field.split('.').reduce((inner, key) => Object(inner)[key], input);
  const invalid = (error?.data?.invalid ?? []).map((invalidField) => ({
    ...invalidField,
    value: valueAt(invalidField.field),
  }));
  const problems = invalid.map(({ field, message }) => `${field}: ${message}`).join('; ');
  const message = problems || error?.message || 'empty response from the gateway';
  throw new CommandFailed(message, error?.data?.refusal ?? null, invalid);
}
