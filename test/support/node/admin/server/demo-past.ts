/** In-memory services have no log, and so no past. test/system/e2e/time-travel.test.ts tests past state with a real log. */

import type { PastService } from '#node/admin/features/audit/log/past-service.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';

const none = async (): Promise<never> => {
  throw new AdminRefusal('no-such-moment', 'There is no such moment: the log begins later.');
};

export const demoPast: PastService = { moment: none, difference: none, visit: none };
