/** The second factors of the signed-in operator. */
import { useQuery } from '@tanstack/react-query';
import { api } from '../api/client.ts';

/** Own factors and own sessions: a change of the first ends some of the second. */
export const ACCOUNT_KEY = ['account'];

export const useFactors = () =>
  useQuery({ queryKey: [...ACCOUNT_KEY, 'factors'], queryFn: () => api.session.factors.query() });
