/** Ports in memory have no log, so they have no past. Time travel is tested on a real one (test/system/e2e/time-travel.test.ts). */

import type { PastService } from '#node/admin/features/audit/log/past-types.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';

const none = async (): Promise<never> => {
  throw new AdminRefusal('no-such-moment', 'There is no such moment: the log begins later.');
};

export const demoPast: PastService = { moment: none, difference: none, visit: none };
