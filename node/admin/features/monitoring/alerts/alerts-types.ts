/** What the management asks about the channels of alarms, and about the alarms that this gateway has had. */
import type { AlarmChannel } from '#domain/admin/operators/alert-channels.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AlarmRecord } from './alarm-book.ts';
import type { ChannelHealth } from './alarm-watch.ts';

export type ChannelRow = Omit<AlarmChannel, 'sealed'> & ChannelHealth;

export type PastAlarm = AlarmRecord['alarm'] & Pick<AlarmRecord, 'sinceMs' | 'endedAtMs'>;

export interface ChannelRequest extends Pick<AlarmChannel, 'name' | 'kind' | 'least'> {
  /** Of a webhook its whole address. Absent: it stays, with its secret and its CAs. */
  readonly target?: string | undefined;
  /** Signs the requests of a webhook. It is never carried over to another address. */
  readonly secret?: string | undefined;
  /** Of a webhook: a file (PEM, DER or P7B) of the CAs that its certificate must be from. Null: the built-in ones. */
  readonly trusted?: { readonly base64: string } | null | undefined;
}

export interface AlertsService {
  channels(): Promise<readonly ChannelRow[]>;
  /** Adds it, or changes the one of this name. */
  setChannel(request: ChannelRequest, by: Actor): Promise<void>;
  removeChannel(request: { name: string }, by: Actor): Promise<void>;
  /** From this gateway. `problem` null: it was sent. */
  test(request: { name: string }): Promise<{ readonly problem: string | null }>;
  /** Newest first. */
  history(): Promise<readonly PastAlarm[]>;
}
