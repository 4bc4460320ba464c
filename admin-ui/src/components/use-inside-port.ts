/** The port on which this gateway takes mail from inside, for texts that name it. */
import { useQuery } from '@tanstack/react-query';
import { overviewQuery } from '../api/queries.ts';

/** Dots while it is not known. */
export function useInsidePort(): string {
  const { data } = useQuery(overviewQuery);
  return String(data?.status.listeners.find(({ zone }) => zone === 'inside')?.port ?? '…');
}
