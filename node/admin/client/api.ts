/** The admin API as a typed tRPC client: `api.people.list.query(input)`. Only the router's type is imported, so no server code is loaded. */
import { createTRPCClient, type TRPCClient, type TRPCLink } from '@trpc/client';
import type { inferRouterInputs, inferRouterOutputs } from '@trpc/server';
import { observable } from '@trpc/server/observable';
import type { AdminRouter } from '#node/admin/server/admin-router.ts';
import type { AdminClient } from './admin-client.ts';

export type Api = TRPCClient<AdminRouter>;

type Inputs = inferRouterInputs<AdminRouter>;
export type ProcedureName = {
  [Router in keyof Inputs]: `${Router}.${keyof Inputs[Router] & string}`;
}[keyof Inputs];
type Lookup<Routers, Name> = Name extends `${infer Router extends keyof Routers & string}.${infer Procedure}`
  ? Routers[Router][Procedure & keyof Routers[Router]]
  : never;

export type Input<Name extends ProcedureName> = Exclude<Lookup<Inputs, Name>, void>;
export type Output<Name extends ProcedureName> = Lookup<inferRouterOutputs<AdminRouter>, Name>;

const clientLink =
  (client: AdminClient): TRPCLink<AdminRouter> =>
  () =>
  ({ op: { type, path, input } }) =>
    observable((observer) => {
      const response = type === 'query' ? client.query(path, input) : client.mutate(path, input ?? {});
      response.then((data) => {
        observer.next({ result: { data } });
        observer.complete();
      }, observer.error);
    });

export const createApi = (client: AdminClient): Api => createTRPCClient({ links: [clientLink(client)] });
