/** A session as the webmail server knows it, and what serving one takes. */
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { submissionReceiver } from './compose/submissions.ts';
import type { SessionHandle } from './front-end/front-end-calls.ts';
import type { WriteNote } from './note-writer.ts';
import type { SharedSettings } from './protocol/shared-settings.ts';
import type { SessionChild } from './session-child.ts';
import type { FailedSignIns } from './store/failed-sign-ins.ts';
import type { MailboxStore } from './store/mailbox-store.ts';

export interface Session {
  readonly id: string;
  readonly mailbox: string;
  readonly network: string;
  readonly begun: SessionHandle;
  readonly process: SessionChild['child'];
  /** Of the password that it was opened with. */
  series: number;
  chosenAtMs: number;
  /** `secondRemoved` of the mailbox's record at its begin. */
  readonly afterRemoval: number;
  /** `checking`: the password; `entered`: the browser has a cookie, a second factor may be asked for; `open`. */
  state: 'checking' | 'entered' | 'open';
  /** Digest of the browser's cookie. */
  browser: string;
}

export interface SessionDeps {
  readonly context: ProcessContext;
  readonly store: MailboxStore;
  readonly failed: FailedSignIns;
  readonly shared: () => SharedSettings | null;
  readonly writeNote: WriteNote;
  readonly receiver: ReturnType<typeof submissionReceiver>;
  /** A gateway has been here lately. */
  readonly isGatewayConnected: () => boolean;
  /** How far the clock of this machine is behind that of the gateways; 0 while it is not known. */
  readonly clockLateMs: () => number;
}
