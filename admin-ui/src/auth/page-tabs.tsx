/** Tabs within one page. */
import { Stack, Tabs, type TabsProps } from '@mantine/core';
import type { ComponentType } from 'react';
import { useTranslation } from 'react-i18next';

interface PanelTabsProps extends TabsProps {
  readonly topic: string;
  readonly tabs: readonly { readonly name: string; readonly content: ComponentType }[];
}

/** Only the selected tab's content is mounted. */
export function PanelTabs({ topic, tabs, ...props }: PanelTabsProps) {
  const { t } = useTranslation();
  return (
    <Tabs {...props} keepMounted={false}>
      <Tabs.List>
        {tabs.map(({ name }) => (
          <Tabs.Tab key={name} value={name}>
            {t(`${topic}.tab.${name}`)}
          </Tabs.Tab>
        ))}
      </Tabs.List>
      {tabs.map(({ name, content: Content }) => (
        <Tabs.Panel key={name} value={name} pt="md">
          <Stack gap="md">
            <Content />
          </Stack>
        </Tabs.Panel>
      ))}
    </Tabs>
  );
}
