// The graphs of the overview, drawn by uPlot.
import { bytes, h, number } from "./dom.js";

const TICK_SECONDS = [60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200];
const HEIGHT = 120;
const MIN_POINTS = 30;

/** Each series is [key in an "io history" record, label, color]. */
const GRAPHS = [
    {
        title: "Throughput",
        format: (value) => `${bytes(value)}/s`,
        series: [
            ["read_bps", "read", "--accent"],
            ["write_bps", "written", "--second"],
        ],
    },
    { title: "Requests", format: (value) => `${number(value)}/s`, series: [["requests/s", "all", "--accent"]] },
    { title: "Latency", format: (value) => `${number(value)} ms`, series: [["latency_ms", "mean", "--accent"]] },
    {
        title: "Errors",
        format: (value) => `${number(value)}/s`,
        series: [
            ["refused/s", "refused", "--second"],
            ["failed/s", "failed", "--fail"],
        ],
    },
];

const color = (variable) => () => getComputedStyle(document.documentElement).getPropertyValue(variable);

/** Returns an element that contains all graphs. Call its show(records) to set the data. */
export function graphs() {
    const boxes = GRAPHS.map(({ title }) => h("figure", h("figcaption", title)));
    const element = h("div.graphs", boxes);
    const plots = [];
    element.show = (all) => {
        // Skip leading empty records, so that a new instance's short history fills the width.
        const first = all.findIndex((record) => record["requests/s"] + record.read_bps + record.write_bps > 0);
        const records = all.slice(Math.max(0, Math.min(first, all.length - MIN_POINTS)));
        GRAPHS.forEach((graph, index) => {
            const data = ["time", ...graph.series.map(([key]) => key)].map((key) =>
                records.map((record) => record[key]),
            );
            (plots[index] ??= plot(graph, boxes[index])).setData(data);
        });
    };
    return element;
}

function plot({ format, series }, box) {
    const axis = { stroke: color("--quiet"), grid: { stroke: color("--line"), width: 1 }, ticks: { show: false } };
    const clock = (seconds) => new Date(seconds * 1000).toLocaleTimeString("sv", { timeStyle: "short" });
    const options = {
        width: box.clientWidth,
        height: HEIGHT,
        cursor: { drag: { x: false, y: false } },
        scales: { y: { range: (_, min, max) => [0, max > 0 ? max * 1.1 : 1] } },
        axes: [
            { ...axis, size: 24, space: 60, incrs: TICK_SECONDS, values: (_, ticks) => ticks.map(clock) },
            { ...axis, size: 72, values: (_, ticks) => ticks.map(format) },
        ],
        series: [
            { label: " ", value: (_, seconds) => (seconds ? clock(seconds) : "now") },
            ...series.map(([, label, variable]) => ({
                label,
                stroke: color(variable),
                width: 1.5,
                points: { show: false },
                value: (chart, value, index) => format(value ?? chart.data[index]?.at(-1) ?? 0),
            })),
        ],
    };
    const chart = new uPlot(options, [], box);
    const observer = new ResizeObserver(() => {
        if (box.isConnected) return chart.setSize({ width: box.clientWidth, height: HEIGHT });
        observer.disconnect();
        chart.destroy();
    });
    observer.observe(box);
    return chart;
}
