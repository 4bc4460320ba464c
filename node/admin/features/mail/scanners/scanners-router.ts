/** Procedures for virus scanners. The scanners themselves are the setting `scan.scanners`. */
import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const access = {
  access: 'network',
  scope: 'gateway',
  supportsPastView: false,
  discloses: 'nothing',
} as const;

export const scannersRouter = router({
  state: queryProcedure({
    ...access,
    roles: ['network-operator', 'system-operator', 'policy-operator'],
    additionalAreas: ['system', 'rules'],
  }).query(({ ctx }) => ctx.services.scanners.state()),
  test: queryProcedure({ ...access, expensive: true }).mutation(({ ctx }) => ctx.services.scanners.test()),
});
