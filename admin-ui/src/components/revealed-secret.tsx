/** Displays a secret in plain text, with a copy button. */
import { Code, Group } from '@mantine/core';
import { CopyTextButton } from './buttons.tsx';

export function RevealedSecret({ password }: { password: string }) {
  return (
    <Group>
      <Code fz="lg" p="sm" className="sg-long">
        {password}
      </Code>
      <CopyTextButton text={password} />
    </Group>
  );
}
