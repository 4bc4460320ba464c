/** Queries that several pages share. */
import { queryOptions, useQuery } from '@tanstack/react-query';
import { api } from './client.ts';

export const overviewQuery = queryOptions({
  queryKey: ['overview'],
  queryFn: () => api.status.overview.query(),
});

export const domainsQuery = queryOptions({
  queryKey: ['domains'],
  queryFn: () => api.people.domains.query(),
});

export const organisationsQuery = queryOptions({
  queryKey: ['organisations'],
  queryFn: () => api.organisations.list.query(),
});

export const approvalsQuery = queryOptions({
  queryKey: ['approvals', 'list'],
  queryFn: () => api.approvals.list.query(),
});

export const approvalPolicyQuery = queryOptions({
  queryKey: ['approvals', 'policy'],
  queryFn: () => api.approvals.policy.query(),
});

export const directoryNamesQuery = queryOptions({
  queryKey: ['directory', 'names'],
  queryFn: () => api.directory.names.query(),
});

export const directoryListsQuery = queryOptions({
  queryKey: ['directory', 'lists'],
  queryFn: () => api.directory.lists.query(),
});

/** The port on which this gateway accepts internal mail, for use in help texts. An ellipsis until it is known. */
export function useInsidePort(): string {
  const { data } = useQuery(overviewQuery);
  return String(data?.status.listeners.find(({ zone }) => zone === 'inside')?.port ?? '…');
}
