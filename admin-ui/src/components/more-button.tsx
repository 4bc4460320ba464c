/** Below a list that grows: its next rows, while there are any. */
import { Group } from '@mantine/core';
import { SecondaryButton } from './buttons.tsx';

interface MoreButtonProps {
  readonly label: string;
  readonly query: {
    readonly hasNextPage: boolean;
    readonly isFetchingNextPage: boolean;
    fetchNextPage(): Promise<unknown>;
  };
}

export function MoreButton({ label, query }: MoreButtonProps) {
  if (!query.hasNextPage) return null;
  return (
    <Group justify="center">
      <SecondaryButton loading={query.isFetchingNextPage} onClick={() => void query.fetchNextPage()}>
        {label}
      </SecondaryButton>
    </Group>
  );
}
