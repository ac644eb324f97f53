// Fills the page, from top to bottom. It is light or dark as the system says, until the reader chooses.
'use strict';

byId('theme').addEventListener('click', () => {
  const {dataset} = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  dataset.theme = isDark ? 'light' : 'dark';
});

showSetup();
showLatency();
showPercentiles('headline', ['healthy', 'slow_node'], 340);
showPercentiles('other-faults', ['dead_node', 'dead_zone', 'refill'], 230);
showAcks(['healthy', 'slow_node']);
showTimeline();
showOfferedLoad();
showRecovery();
showShipping();
showRatios();
showCells();
