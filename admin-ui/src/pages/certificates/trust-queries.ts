/** The queries behind the pages with trust decisions, which other pages summarise. */
import { api } from '#ui/api/client.ts';

export const publicRootsQuery = {
  queryKey: ['certificates', 'public-roots'],
  queryFn: () => api.publicRoots.list.query(),
};

export const tlsRootsQuery = {
  queryKey: ['certificates', 'tls-roots'],
  queryFn: () => api.publicRoots.list.query({ purpose: 'tls' }),
};

export const privateCasQuery = {
  queryKey: ['certificates', 'private-cas'],
  queryFn: () => api.authorities.private.query(),
};

export const discoveryQuery = {
  queryKey: ['discovery'],
  queryFn: () => api.discovery.state.query(),
};

export const undecidedQuery = {
  queryKey: ['certificates', 'undecided-cas'],
  queryFn: () => api.authorities.undecided.query(),
};
