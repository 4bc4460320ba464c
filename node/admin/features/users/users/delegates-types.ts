/** Deputies of absent people for the management. */
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface DeputyRow {
  /** Of the absent one. */
  readonly address: string;
  readonly deputy: string;
  readonly fromMs: number;
  /** Exclusive. */
  readonly untilMs: number;
  /** The absent one gets the mail, too. */
  readonly keepsMail: boolean;
  readonly withPrivate: boolean;
  /** Now, and not only later. */
  readonly isActive: boolean;
}

export type AppointRequest = Omit<DeputyRow, 'isActive'>;

export interface DelegatesService {
  /** Present and future ones, by the address of the absent one. */
  list(): Promise<readonly DeputyRow[]>;
  /** Takes the place of an earlier one for the same person. */
  appoint(request: AppointRequest, by: Actor): Promise<void>;
  dismiss(request: { address: string }, by: Actor): Promise<void>;
}
