/** The menu of actions at the end of a list row. */

import { Menu } from '@mantine/core';
import { type Icon, IconDots } from '@tabler/icons-react';
import type { ReactNode } from 'react';
import { IconButton } from './buttons.tsx';

interface RowMenuProps<Action> {
  readonly label: string;
  readonly items: readonly {
    readonly action: Action;
    readonly icon: Icon;
    readonly visible: boolean;
    readonly dangerous?: boolean;
  }[];
  /** Extra items, shown first. */
  readonly children?: ReactNode;
  getLabel(action: Action): string;
  onAction(action: Action): void;
}

export function RowMenu<Action extends string>(props: RowMenuProps<Action>) {
  const { label, items, children, getLabel, onAction } = props;
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <IconButton icon={IconDots} label={label} />
      </Menu.Target>
      <Menu.Dropdown>
        {children}
        {items
          .filter(({ visible }) => visible)
          .map(({ action, icon: Icon, dangerous }) => (
            <Menu.Item
              key={action}
              c={dangerous ? 'var(--sg-bad)' : undefined}
              leftSection={<Icon size={16} aria-hidden />}
              onClick={() => onAction(action)}
            >
              {getLabel(action)}
            </Menu.Item>
          ))}
      </Menu.Dropdown>
    </Menu>
  );
}
