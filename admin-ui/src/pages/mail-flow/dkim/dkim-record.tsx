/** A DKIM key's TXT record, with a button that copies its value. */

import { Group } from '@mantine/core';
import type { ReactNode } from 'react';
import { CopyTextButton } from '#ui/components/buttons.tsx';
import { MonoText } from '#ui/components/text.tsx';

interface DkimRecordProps {
  readonly record: { readonly name: string; readonly text: string };
  /** Shown beside the button. */
  readonly children?: ReactNode;
}

export function DkimRecord({ record, children }: DkimRecordProps) {
  return (
    <div>
      <MonoText fw={600}>{record.name} TXT</MonoText>
      <MonoText>{record.text}</MonoText>
      <Group gap="sm" mt={4}>
        <CopyTextButton text={record.text} />
        {children}
      </Group>
    </div>
  );
}
