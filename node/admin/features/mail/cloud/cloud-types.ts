/** Mail servers in clouds, for the management. */
import type { CloudTest, WordUse } from '#domain/mail/cloud/cloud-server.ts';
import type { CloudSettings } from '#domain/mail/cloud/cloud-settings.ts';
import type { AnswerHint } from '#domain/mail/cloud-setup/answer-hints.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface CloudServerRow {
  readonly name: string;
  /** The password of `user` is left out. */
  readonly settings: CloudSettings;
  /** What the gateway shows this cloud; null: nothing yet. */
  readonly certificate: { readonly names: readonly string[]; readonly notAfterMs: number } | null;
  /** When each test was passed last. */
  readonly passed: Readonly<Partial<Record<CloudTest, number>>>;
  /** Mail is given back to it. */
  readonly returns: boolean;
  /** Why it could not be now; null: it could. */
  readonly whyNoReturn: 'no-certificate' | 'not-tested' | null;
  /** Secret words of which the one before still counts. */
  readonly oldWords: readonly WordUse[];
}

/** What the cloud said to a report that was sent to try the way back. */
export interface BounceAnswer {
  readonly taken: boolean;
  readonly host: string;
  readonly answer: string;
  /** What a refusal means, where that is known. */
  readonly hint?: AnswerHint;
}

export interface CloudService {
  list(): Promise<readonly CloudServerRow[]>;
  /** The password of `user` in clear; with `change`, an empty one leaves it as it is. */
  add(request: { name: string; settings: CloudSettings }, by: Actor): Promise<void>;
  change(request: { name: string; settings: CloudSettings }, by: Actor): Promise<void>;
  remove(request: { name: string }, by: Actor): Promise<void>;
  /** The word before counts until it is dropped, so that the rules in the cloud can follow. */
  changeWord(request: { name: string; use: WordUse }, by: Actor): Promise<void>;
  dropOldWord(request: { name: string; use: WordUse }, by: Actor): Promise<void>;
  /** `pem`: certificate, chain and private key. */
  setCertificate(request: { name: string; pem: string }, by: Actor): Promise<void>;
  switchReturn(request: { name: string; on: boolean }, by: Actor): Promise<void>;
  /** In clear; the newest of each. */
  words(request: { name: string }): Promise<Readonly<Record<WordUse, string>>>;
  /** Sends a report without a sender over the way back; recorded when the cloud takes it. */
  sendBounce(
    request: { name: string; test: 'bounce-in' | 'bounce-out'; address: string },
    by: Actor,
  ): Promise<BounceAnswer>;
  /** Whether a mail has come that was proven to be from this customer; recorded when it has. */
  checkArrival(request: { name: string }, by: Actor): Promise<boolean>;
}
