// Applies the selected or system colour scheme before the first paint, to avoid a flash of the wrong one.
(() => {
  let chosen = null;
  try {
    chosen = localStorage.getItem('sealgate-colour-scheme');
  } catch {
    // If storage is disabled, fall back to the system scheme.
  }
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const scheme = chosen === 'light' || chosen === 'dark' ? chosen : system;
  document.documentElement.setAttribute('data-mantine-color-scheme', scheme);
})();
