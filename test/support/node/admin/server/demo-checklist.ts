/** A go-live checklist with two open items, for admin API tests. */
import { CHECKLIST_ITEMS, type ChecklistItem } from '#domain/admin/setup/checklist.ts';
import type { ChecklistProblem } from '#node/admin/features/monitoring/checklist/checklist-problems.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';

const PROBLEMS: Partial<Record<ChecklistItem, ChecklistProblem>> = {
  dkim: { code: 'unsigned', names: ['example.org'] },
  https: { code: 'noHttps', names: ['portal', 'web'] },
};

export function demoChecklist(done: (name: string, by: Actor) => void): AdminServices['checklist'] {
  const dismissed = new Set<ChecklistItem>();
  return {
    list: async () =>
      CHECKLIST_ITEMS.map((item) => {
        const problem = PROBLEMS[item] ?? null;
        return { item, problem, state: !problem ? 'done' : dismissed.has(item) ? 'dismissed' : 'open' };
      }),
    async dismiss({ item }, by) {
      dismissed.add(item);
      done(`dismiss ${item}`, by);
    },
    async restore({ item }, by) {
      dismissed.delete(item);
      done(`restore ${item}`, by);
    },
  };
}
