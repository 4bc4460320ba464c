/** Queries that the parts of the webmail page share. */
import { useQuery } from '@tanstack/react-query';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';

const HEALTH_POLL_MS = 5_000;

/** Disabled for operators who may not list the servers. */
export const useWebmailServers = () =>
  useQuery(
    trpc.webmail.servers.queryOptions(undefined, {
      enabled: useCan()('webmail.servers'),
      refetchInterval: HEALTH_POLL_MS,
    }),
  );

export const useWebmailPolicy = () => useQuery(trpc.webmail.policy.queryOptions());

export const useContactSettings = () => useQuery(trpc.contact.settings.queryOptions());
