/**
 * The go-live checklist. Only dismissals are stored; whether an item is done is computed from the gateway's state.
 * Stream `go-live-checklist`.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const CHECKLIST_STREAM = 'go-live-checklist';

export const CHECKLIST_ITEMS = [
  'ca-name',
  'configuration',
  'public-links',
  'signatures',
  'trust-store',
  'dkim',
  'inbound-checks',
  'recipient-checks',
  'backup',
  'alerts',
  '2fa',
  'content-protection',
  'https',
  'roles',
  'isolation',
  'failover',
] as const;
export type ChecklistItem = (typeof CHECKLIST_ITEMS)[number];

export type ChecklistCommand = Timed<{ type: 'SetDismissed'; item: ChecklistItem; isDismissed: boolean }>;

export type ChecklistEvent = Timed<
  | { type: 'ChecklistItemDismissed'; item: ChecklistItem }
  | { type: 'ChecklistItemRestored'; item: ChecklistItem }
>;

/** The state is the list of dismissed items. */
export const checklistDecider: Decider<ChecklistCommand, ChecklistEvent, readonly ChecklistItem[]> = {
  initialState: [],
  schemas: { ChecklistItemDismissed: 1, ChecklistItemRestored: 1 },
  decide({ item, isDismissed, at }, dismissed) {
    if (dismissed.includes(item) === isDismissed) return accept();
    return accept({ type: isDismissed ? 'ChecklistItemDismissed' : 'ChecklistItemRestored', item, at });
  },
  evolve: (dismissed, { type, item }) =>
    type === 'ChecklistItemDismissed' ? [...dismissed, item] : dismissed.filter((other) => other !== item),
};
