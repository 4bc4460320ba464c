/** Displays a secret in plain text, with a copy button. */
import { Box, Code, Group } from '@mantine/core';
import type { ReactNode } from 'react';
import { CopyTextButton } from './buttons.tsx';

/** Digits are spaced in groups for reading aloud. The gaps are margins, so that a copied PDF password contains no spaces. */
function groupDigits(secret: string): ReactNode {
  if (!/^(?:\d{5})+$/.test(secret)) return secret;
  return [...secret.matchAll(/\d{5}/g)].map(({ 0: digits, index }) => (
    <Box key={index} component="span" ml={index === 0 ? 0 : 'xs'}>
      {digits}
    </Box>
  ));
}

export function RevealedSecret({ secret }: { secret: string }) {
  return (
    <Group>
      <Code fz="lg" p="sm" className="sg-long">
        {groupDigits(secret)}
      </Code>
      <CopyTextButton text={secret} />
    </Group>
  );
}
