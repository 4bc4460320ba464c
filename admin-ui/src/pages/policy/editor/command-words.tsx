/** What senders write for a command: one word, or several with commas between them. */
import { TextInput } from '@mantine/core';
import { useState } from 'react';

interface CommandWordsProps {
  readonly label: string;
  readonly words: string | readonly string[];
  onChange(words: string | string[]): void;
}

function wordsIn(text: string): string | string[] {
  if (!text.includes(',')) return text;
  const words = text.split(',').flatMap((word) => word.trim() || []);
  return words.length > 1 ? words : (words[0] ?? '');
}

/** The text stays as it is typed: a comma at its end is the beginning of the next word. */
export function CommandWords({ label, words, onChange }: CommandWordsProps) {
  const [text, setText] = useState(() => [words].flat().join(', '));
  return (
    <TextInput
      aria-label={label}
      value={text}
      onChange={(event) => {
        setText(event.currentTarget.value);
        onChange(wordsIn(event.currentTarget.value));
      }}
    />
  );
}
