/** The webmail server's view of a session, and its dependencies for serving one. */
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { createSubmissionReceiver } from './compose/submissions.ts';
import type { SessionHandle } from './front-end/front-end-calls.ts';
import type { AwaitedRows } from './link/awaited-rows.ts';
import type { WriteNote } from './note-writer.ts';
import type { RelayCall } from './protocol/gateway-request.ts';
import type { SharedSettings } from './protocol/shared-settings.ts';
import type { SessionChild } from './session-child.ts';
import type { FailedSignIns } from './store/failed-sign-ins.ts';
import type { MailboxRow } from './store/mailbox-rows.ts';
import type { MailboxStore } from './store/mailbox-store.ts';

export interface Session {
  readonly id: string;
  readonly mailbox: string;
  /** The name under which failed sign-ins are counted: the digest of its address, or a separate one for codes. */
  readonly account: string;
  /** If the address has several mailboxes, the name under which this one's failures are counted as well. */
  readonly mailboxCounterKey: string | null;
  readonly network: string;
  /** How the front end reaches the session process. */
  readonly handle: SessionHandle;
  readonly process: SessionChild['child'];
  /** The sign-in methods that it has completed. Empty until it is open. */
  methods: readonly SignInMethod[];
  /** The version of the password that opened it. */
  passwordVersion: number;
  /** When the partner chose that password, or 0 if the gateway issued it. */
  chosenAtMs: number;
  /** The mailbox record's `secondRemoved` when the session started. */
  readonly twoFactorRemovalVersion: number;
  /**
   * `checking`: the password is being verified. `authenticating`: the browser has a cookie, but a second
   * factor may be pending. `open`: signed in.
   */
  state: 'checking' | 'authenticating' | 'open';
  /** Digest of the browser's cookie. */
  cookieDigest: string;
}

export function findSession(
  sessions: ReadonlyMap<string, Session>,
  cookieDigest: string,
): Session | undefined {
  return cookieDigest === ''
    ? undefined
    : [...sessions.values()].find((candidate) => candidate.cookieDigest === cookieDigest);
}

export const passwordChosenAtMs = (row: MailboxRow | null): number => row?.chosen?.atMs ?? 0;

export interface SessionDeps extends RelayCall {
  readonly context: ProcessContext;
  readonly store: MailboxStore;
  readonly failedSignIns: FailedSignIns;
  readonly getSharedSettings: () => SharedSettings | null;
  readonly writeNote: WriteNote;
  readonly createComposeCalls: ReturnType<typeof createSubmissionReceiver>;
  readonly awaitedRows: Pick<AwaitedRows, 'waitForCopy'>;
  /** Whether a gateway has polled recently. */
  readonly isGatewayConnected: () => boolean;
  /** How far this machine's clock is behind the gateways', or 0 if unknown. */
  readonly clockLagMs: () => number;
}
