/** Changes of a mail server in a cloud: afterwards the page shows what is true then. */
import { useQueryClient } from '@tanstack/react-query';

export const CLOUD_KEY = ['cloud'];

export function useCloudChanged(): () => Promise<void> {
  const client = useQueryClient();
  return () => client.invalidateQueries({ queryKey: CLOUD_KEY });
}
