/**
 * A bulk reissue of user certificates, after an incident with a CA or a change of profile.
 *
 * Stream `reissue`; only one runs at a time. Progress is derived from the certificates: users who have none issued
 * since `begunAt` are pending, so any gateway can continue the job.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { RevocationReason } from './certificate.ts';

export const REISSUE_STREAM = 'reissue';

export type ReissueScope =
  | { readonly kind: 'all' }
  | { readonly kind: 'domain'; readonly domain: string }
  /** Users whose certificate was issued by this CA. */
  | { readonly kind: 'authority'; readonly authorityId: string };

export interface ReissuePlan {
  readonly scope: ReissueScope;
  /** Certify the existing keys, for when only the certificates were at fault. */
  readonly keepKeys: boolean;
  /** When to revoke old certificates: as each is replaced, after all are replaced, or never. */
  readonly revoke: 'at-once' | 'at-end' | 'never';
  readonly reason: RevocationReason;
  /** Users per minute, or null for no limit. */
  readonly perMinute: number | null;
  /** Pause for review after this many users, or null not to pause. */
  readonly first: number | null;
}

export interface ReissueFailure {
  readonly address: string;
  /** The error message. */
  readonly why: string;
}

export type ReissueCommand = Timed<
  /** `people` is the number of users in scope. */
  | { type: 'BeginReissue'; plan: ReissuePlan; people: number }
  | { type: 'PauseReissue'; after: 'operator' | 'first-stage' }
  | { type: 'ResumeReissue'; perMinute: number | null }
  | { type: 'EndReissue'; done: number; failed: readonly ReissueFailure[]; cancelled: boolean }
>;

export type ReissueEvent = Timed<
  | { type: 'ReissueBegun'; plan: ReissuePlan; people: number }
  | { type: 'ReissuePaused'; after: 'operator' | 'first-stage' }
  | { type: 'ReissueResumed'; perMinute: number | null }
  | { type: 'ReissueEnded'; done: number; failed: readonly ReissueFailure[]; cancelled: boolean }
>;

export type ReissueRefusal = 'nobody-to-do' | 'one-is-under-way' | 'none-is-under-way';

interface ReissueStart {
  readonly plan: ReissuePlan;
  /** The number of users in scope. */
  readonly people: number;
  readonly begunAt: Instant;
}

export type Reissue =
  | { readonly status: 'none' }
  | (ReissueStart & { readonly status: 'running'; readonly isFirstStageDone: boolean })
  | (ReissueStart & { readonly status: 'paused'; readonly after: 'operator' | 'first-stage' })
  | (ReissueStart & {
      readonly status: 'ended';
      readonly endedAt: Instant;
      readonly done: number;
      readonly failed: readonly ReissueFailure[];
      readonly cancelled: boolean;
    });

export const reissueDecider: Decider<ReissueCommand, ReissueEvent, Reissue, ReissueRefusal> = {
  initialState: { status: 'none' },
  schemas: { ReissueBegun: 1, ReissuePaused: 1, ReissueResumed: 1, ReissueEnded: 1 },

  decide(command, reissue) {
    const isOpen = reissue.status === 'running' || reissue.status === 'paused';
    if (command.type === 'BeginReissue') {
      const { plan, people, at } = command;
      if (isOpen) return refuse('one-is-under-way');
      return people === 0 ? refuse('nobody-to-do') : accept({ type: 'ReissueBegun', plan, people, at });
    }
    if (!isOpen) return refuse('none-is-under-way');
    const { at } = command;
    switch (command.type) {
      case 'PauseReissue':
        return reissue.status === 'paused'
          ? accept()
          : accept({ type: 'ReissuePaused', after: command.after, at });
      case 'ResumeReissue':
        return accept({ type: 'ReissueResumed', perMinute: command.perMinute, at });
      case 'EndReissue': {
        const { done, failed, cancelled } = command;
        return accept({ type: 'ReissueEnded', done, failed, cancelled, at });
      }
    }
  },

  evolve(reissue, event) {
    if (event.type === 'ReissueBegun') {
      const { plan, people, at: begunAt } = event;
      return { status: 'running', plan, people, begunAt, isFirstStageDone: plan.first === null };
    }
    if (reissue.status === 'none') return reissue;
    const { plan, people, begunAt } = reissue;
    switch (event.type) {
      case 'ReissuePaused':
        return { status: 'paused', plan, people, begunAt, after: event.after };
      case 'ReissueResumed': {
        const changed = { ...plan, perMinute: event.perMinute };
        return { status: 'running', plan: changed, people, begunAt, isFirstStageDone: true };
      }
      case 'ReissueEnded': {
        const { at: endedAt, done, failed, cancelled } = event;
        return { status: 'ended', plan, people, begunAt, endedAt, done, failed, cancelled };
      }
    }
  },
};
