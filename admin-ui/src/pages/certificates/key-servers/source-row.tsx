/** One server of the list: what it is, whom it is asked about, what its word counts. */
import { Group } from '@mantine/core';
import { IconArrowUp, IconPencil, IconTrash } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import type { KeySource } from '../../../api/types.ts';
import { IconButton } from '../../../components/buttons.tsx';
import { Caption, RowTitle } from '../../../components/text.tsx';

interface SourceItemProps {
  readonly source: KeySource;
  /** Null: not possible, or not allowed. */
  readonly onEdit: (() => void) | null;
  readonly onUp: (() => void) | null;
  readonly onRemove: (() => void) | null;
}

export function SourceItem({ source, onEdit, onUp, onRemove }: SourceItemProps) {
  const { t } = useTranslation();
  const { name, kind, addresses, vouches } = source;
  const facts = [
    t(`keyServers.kind.${kind}.name`),
    'server' in source ? source.server : '',
    addresses.length > 0 ? t('keyServers.for', { addresses: addresses.join(', ') }) : t('keyServers.forAll'),
    t(vouches ? 'keyServers.believed' : 'keyServers.checked'),
  ];
  const actions = [
    { act: onUp, icon: IconArrowUp, label: t('keyServers.up', { name }) },
    { act: onEdit, icon: IconPencil, label: t('keyServers.edit', { name }) },
    { act: onRemove, icon: IconTrash, label: t('keyServers.remove', { name }) },
  ];
  return (
    <Group className="sg-row" justify="space-between" wrap="nowrap" gap="sm">
      <div style={{ minWidth: 0 }}>
        <RowTitle truncate>{name}</RowTitle>
        <Caption long>{facts.filter((text) => text !== '' && text !== name).join(' · ')}</Caption>
      </div>
      <Group gap={4} wrap="nowrap">
        {actions.map(({ act, icon: Icon, label }) =>
          act === null ? null : (
            <IconButton key={label} icon={Icon} label={label} title={label} onClick={act} />
          ),
        )}
      </Group>
    </Group>
  );
}
