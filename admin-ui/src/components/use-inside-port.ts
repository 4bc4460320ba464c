/** The port on which this gateway accepts internal mail, for use in help texts. */
import { useQuery } from '@tanstack/react-query';
import { overviewQuery } from '../api/queries.ts';

/** Returns an ellipsis until the port is known. */
export function useInsidePort(): string {
  const { data } = useQuery(overviewQuery);
  return String(data?.status.listeners.find(({ zone }) => zone === 'inside')?.port ?? '…');
}
