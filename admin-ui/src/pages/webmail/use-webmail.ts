/** Queries that the parts of the webmail page share. */
import { useQuery } from '@tanstack/react-query';
import { api } from '#ui/api/client.ts';
import { useCan } from '#ui/auth/use-session.ts';

export const WEBMAIL_KEY = ['webmail'];
const HEALTH_POLL_MS = 5_000;

/** Disabled for operators who may not list the servers. */
export const useWebmailServers = () =>
  useQuery({
    enabled: useCan()('webmail.servers'),
    queryKey: [...WEBMAIL_KEY, 'servers'],
    queryFn: () => api.webmail.servers.query(),
    refetchInterval: HEALTH_POLL_MS,
  });

export const useWebmailPolicy = () =>
  useQuery({ queryKey: [...WEBMAIL_KEY, 'policy'], queryFn: () => api.webmail.policy.query() });

export const useContactSettings = () =>
  useQuery({ queryKey: [...WEBMAIL_KEY, 'contact'], queryFn: () => api.contact.settings.query() });
