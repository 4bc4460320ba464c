/** Requests for a second person's consent, and for which acts it is demanded. */
import type { ChosenAct, GuardedAct } from '#domain/admin/approvals/approval-policy.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface ApprovalRow {
  readonly id: string;
  readonly act: GuardedAct;
  readonly about: Readonly<Record<string, string>>;
  /** `operator/<id>` */
  readonly askedBy: string;
  readonly askedAtMs: number;
  readonly reason: string;
  readonly untilMs: number;
  /** `ended`: its time is over. `approved`: who asked can do it now. */
  readonly state: 'waiting' | 'approved' | 'declined' | 'used' | 'ended';
  readonly decision: { readonly by: string; readonly atMs: number; readonly reason: string } | null;
  /** Of who is looking: whether they may approve it, and whether it is their own. */
  readonly mayApprove: boolean;
  readonly isOwn: boolean;
}

export interface ConsentPolicy {
  readonly demandedFor: readonly ChosenAct[];
  /** All that it can be demanded for. */
  readonly acts: readonly ChosenAct[];
  /** Of each, the operators who may ask for it and approve it; with fewer than two, consent cannot be demanded. */
  readonly persons: Readonly<Record<string, number>>;
}

interface Viewer {
  readonly actor: string;
  /** Those that he may do himself. */
  readonly acts: readonly ChosenAct[];
  /** Else he sees only the requests that he made or could approve. */
  readonly seesAll: boolean;
}

export interface ApprovalsService {
  /** Open ones first, then the latest of the others. */
  list(viewer: Viewer): Promise<readonly ApprovalRow[]>;
  decide(
    request: { id: string; decision: 'approve' | 'decline'; acts: readonly ChosenAct[] },
    by: Actor,
  ): Promise<void>;
  policy(): Promise<ConsentPolicy>;
  /** To demand less needs consent itself, but for the command line on the machine, where every key is within reach. */
  setPolicy(request: { acts: readonly ChosenAct[] }, by: Actor): Promise<void>;
}
