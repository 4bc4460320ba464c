/** The gateway's operators and their roles. */

import { Button, Group, Menu } from '@mantine/core';
import { IconDots, IconUserShield } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { organisationsQuery } from '../../api/queries.ts';
import type { OperatorRow } from '../../api/types.ts';
import { HistoryLink } from '../../auth/history-link.tsx';
import { useCan } from '../../auth/use-session.ts';
import { SubtleButton } from '../../components/buttons.tsx';
import { PageHeader } from '../../components/layout.tsx';
import { ListCard } from '../../components/lists.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Caption, RowTitle, StatusBadge } from '../../components/text.tsx';
import { CreateOperatorDialog, type OperatorChange, OperatorDialog } from './operator-dialogs.tsx';

const rolesText = ({ roles, ownRoles = [] }: OperatorRow, t: TFunction): string =>
  [...roles.map((role) => t(`role.${role}`)), ...ownRoles].join(', ');

export function OperatorsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [creating, setCreating] = useState(false);
  const [change, setChange] = useState<OperatorChange | null>(null);
  const query = useQuery({ queryKey: ['operators'], queryFn: () => api.operators.list.query() });
  return (
    <>
      <PageHeader
        title={t('operators.title')}
        lead={t('operators.lead')}
        actions={
          can('operators.create') && (
            <Button leftSection={<IconUserShield size={16} aria-hidden />} onClick={() => setCreating(true)}>
              {t('operators.create')}
            </Button>
          )
        }
      />
      <QueryResult query={query}>
        {(operators) => (
          <ListCard
            name={t('operators.title')}
            rows={operators}
            columns={[
              { label: t('operators.id'), value: (one) => one.id },
              { label: t('list.name'), value: (one) => one.name },
              { label: t('operators.roles'), value: (one) => rolesText(one, t), filter: true },
              {
                label: t('list.state'),
                value: (one) => t(one.enabled ? 'operators.enabled' : 'operators.disabled'),
                filter: true,
              },
            ]}
            renderRow={(operator) => (
              <OperatorItem
                key={operator.id}
                operator={operator}
                onChange={can('operators.setRoles') ? setChange : null}
              />
            )}
          />
        )}
      </QueryResult>
      <CreateOperatorDialog opened={creating} onClose={() => setCreating(false)} />
      <OperatorDialog change={change} onClose={() => setChange(null)} />
    </>
  );
}

interface OperatorItemProps {
  readonly operator: OperatorRow;
  readonly onChange: ((change: OperatorChange) => void) | null;
}

function OperatorItem({ operator, onChange }: OperatorItemProps) {
  const { t } = useTranslation();
  const { data: organisations = [] } = useQuery(organisationsQuery);
  return (
    <Group className="sg-row" justify="space-between" wrap="nowrap" gap="sm">
      <div style={{ minWidth: 0 }}>
        <RowTitle truncate>
          {operator.id}
          {operator.name !== '' && ` (${operator.name})`}
        </RowTitle>
        <Caption>
          {rolesText(operator, t)}
          {operator.organisation !== null && ` · ${t('organisation.only', { name: operator.organisation })}`}
        </Caption>
      </div>
      <Group gap="xs" wrap="nowrap">
        <StatusBadge tone={operator.enabled ? 'good' : 'none'}>
          {t(operator.enabled ? 'operators.enabled' : 'operators.disabled')}
        </StatusBadge>
        <HistoryLink of="operator" id={operator.id} />
        {onChange && (
          <Menu position="bottom-end">
            <Menu.Target>
              <SubtleButton color="gray.7" aria-label={t('operators.menu', { id: operator.id })}>
                <IconDots size={18} aria-hidden />
              </SubtleButton>
            </Menu.Target>
            <Menu.Dropdown>
              <Menu.Item onClick={() => onChange({ kind: 'roles', operator })}>
                {t('operators.roles')}
              </Menu.Item>
              {(organisations.length > 1 || operator.organisation !== null) && (
                <Menu.Item onClick={() => onChange({ kind: 'scope', operator })}>
                  {t('operators.scope')}
                </Menu.Item>
              )}
              <Menu.Item onClick={() => onChange({ kind: 'password', operator })}>
                {t('operators.password')}
              </Menu.Item>
              <Menu.Item onClick={() => onChange({ kind: 'enabled', operator })}>
                {t(operator.enabled ? 'operators.disable' : 'operators.enable')}
              </Menu.Item>
            </Menu.Dropdown>
          </Menu>
        )}
      </Group>
    </Group>
  );
}
