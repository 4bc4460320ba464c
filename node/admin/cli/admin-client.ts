/**
 * The command line's way to the running gateway: the same procedures as the page's, over its local socket.
 *
 * Whoever may open the socket owns the gateway's files anyway, so there is no sign-in. Who names an operator, with the
 * password, acts as that one: where two persons have to agree. Errors: `CommandFailed` with the
 * refusal's text for people; `CommandFailed` that says so when no gateway runs here.
 */

import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { request } from 'node:http';
import {
  AT_HEADER,
  CODE_HEADER,
  REQUEST_HEADER,
  SYSTEM_USER_HEADER,
} from '#node/admin/server/api/request-guard.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { startCommandOf } from '#node/platform/runtime/unit.ts';
import { systemUserOf } from './system-user.ts';

const WRONG_OPERATOR =
  'The name or the password of the operator is wrong. An operator with a second factor also gives a code that is not used yet: --operator-code CODE';

/** Ends the command with exit code 1 and this text. */
export class CommandFailed extends Error {
  /** The refusal's code, where the gateway refused. */
  readonly refusal: string | null;
  constructor(message: string, refusal: string | null = null) {
    super(message);
    this.refusal = refusal;
  }
}

export function isClosedToUser(path: string): boolean {
  try {
    statSync(path);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

export function noGateway(layout: Layout): CommandFailed {
  const closed = [SETTINGS_FILE, layout.webSocket].find(isClosedToUser);
  if (closed !== undefined)
    return new CommandFailed(
      `This user may not open ${closed}. Run the command as the gateway's user or as root: sudo sealgate …`,
    );
  return new CommandFailed(
    `No gateway answers in ${layout.root}. Is it started (${startCommandOf(layout.root)}), and is this its data folder?`,
  );
}

export interface AdminClient {
  query<T>(procedure: string, input?: unknown): Promise<T>;
  change<T>(procedure: string, input: unknown): Promise<T>;
}

export interface OperatorPassword {
  readonly name: string;
  readonly password: string;
  /** Of the app, or a recovery code. */
  readonly code?: string | undefined;
}

/** `at`: the past moment that every call asks about. */
export function adminClient(
  layout: Layout,
  operator: OperatorPassword | null = null,
  at: string | null = null,
): AdminClient {
  const user = systemUserOf(layout);
  const account = operator && Buffer.from(`${operator.name}:${operator.password}`, 'utf8').toString('base64');
  const code = operator?.code && `${randomUUID()} ${operator.code.replace(/[^\w-]/g, '')}`;
  const call = <T>(method: 'GET' | 'POST', path: string, body: string | null): Promise<T> =>
    new Promise((resolve, reject) => {
      const headers = {
        [REQUEST_HEADER]: 'cli',
        ...(user === null ? {} : { [SYSTEM_USER_HEADER]: user.replace(/[^ -~]/g, '?') }),
        ...(at === null ? {} : { [AT_HEADER]: at }),
        ...(account === null ? {} : { authorization: `Basic ${account}` }),
        ...(code ? { [CODE_HEADER]: code } : {}),
        ...(body === null ? {} : { 'content-type': 'application/json' }),
      };
      const outgoing = request({ socketPath: layout.webSocket, method, path, headers }, (answer) => {
        const pieces: Buffer[] = [];
        answer.on('data', (piece: Buffer) => pieces.push(piece));
        answer.on('end', () => {
          try {
            if (answer.statusCode === 401 && account !== null) throw new CommandFailed(WRONG_OPERATOR);
            resolve(resultOf<T>(JSON.parse(Buffer.concat(pieces).toString('utf8'))));
          } catch (error) {
            const known = error instanceof CommandFailed;
            reject(
              known
                ? error
                : new CommandFailed(
                    `The answer on ${layout.webSocket} is not understood. Do this program and the gateway have the same version?`,
                  ),
            );
          }
        });
      });
      outgoing.on('error', () => {
        reject(noGateway(layout));
      });
      outgoing.end(body ?? undefined);
    });
  return {
    query: (procedure, input) => {
      const search = input === undefined ? '' : `?input=${encodeURIComponent(JSON.stringify(input))}`;
      return call('GET', `/trpc/${procedure}${search}`, null);
    },
    change: (procedure, input) => {
      const body = JSON.stringify(input);
      return call('POST', `/trpc/${procedure}`, body);
    },
  };
}

interface Answer {
  readonly result?: { readonly data: unknown };
  readonly error?: {
    readonly message: string;
    readonly data?: {
      readonly refusal?: string | null;
      readonly invalid?: readonly { field: string; message: string }[] | null;
    };
  };
}

function resultOf<T>(answer: Answer): T {
  if (answer.result) return answer.result.data as T;
  const invalid = answer.error?.data?.invalid?.map((i) => `${i.field}: ${i.message}`).join('; ');
  const message = invalid || answer.error?.message || 'the gateway gave no answer';
  throw new CommandFailed(message, answer.error?.data?.refusal ?? null);
}
