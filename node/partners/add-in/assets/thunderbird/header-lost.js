/** The warning about a message that has left its window without the header. */
translation.then((translate) => {
  const subject = new URLSearchParams(location.search).get('subject');
  document.documentElement.lang = translate.language;
  for (const id of ['title', 'text', 'close'])
    document.getElementById(id).textContent = translate(`headerLost.${id}`, { subject });
  document.getElementById('close').addEventListener('click', () => window.close());
});
