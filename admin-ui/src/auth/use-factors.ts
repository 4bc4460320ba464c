/** The second factors of the signed-in operator. */
import { useQuery } from '@tanstack/react-query';
import { api } from '../api/client.ts';

/** Covers both factors and sessions, because changing a factor ends some sessions. */
export const ACCOUNT_KEY = ['account'];

export const useFactors = () =>
  useQuery({ queryKey: [...ACCOUNT_KEY, 'factors'], queryFn: () => api.session.factors.query() });
