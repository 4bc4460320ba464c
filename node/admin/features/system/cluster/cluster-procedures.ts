/** The declarations that most procedures of the Cluster page share. */
import { mutationProcedure, queryProcedure } from '#node/admin/server/api/trpc.ts';

const DECLARATION = { access: 'cluster', scope: 'gateway', discloses: 'nothing' } as const;

export const readCluster = queryProcedure({ ...DECLARATION, supportsPastView: false });

/** Also open to system and network operators. */
export const readClusterStatus = queryProcedure({
  ...DECLARATION,
  roles: ['system-operator', 'network-operator'],
  supportsPastView: false,
});

export const changeCluster = mutationProcedure(DECLARATION);
