using Eos.Cli.Render;
using Spectre.Console;

namespace Eos.Cli.Copying;

/// <summary>The progress bar of a copy, which shows files, percentage, rate and remaining time.</summary>
internal static class CopyProgress
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Shows the progress until <paramref name="work"/> completes or fails.</summary>
    public static Task ShowAsync(Task work, CopyCounters tally, long? bytes) =>
        AnsiConsole
            .Progress()
            .Columns(
                new TaskDescriptionColumn(),
                new ProgressBarColumn(),
                new PercentageColumn(),
                new RemainingTimeColumn()
            )
            .StartAsync(async context =>
            {
                var clock = TimeProvider.System;
                var started = clock.GetTimestamp();
                var task = context.AddTask(
                    Description(tally, TimeSpan.Zero),
                    maxValue: Math.Max(bytes ?? tally.Files, 1)
                );
                task.IsIndeterminate = bytes is null && tally.Files == 1;
                while (true)
                {
                    var finished = await Task.WhenAny(work, Task.Delay(RefreshInterval)) == work;
                    task.Value =
                        bytes is null ? tally.Copied
                        : bytes == 0 ? (finished ? 1 : 0)
                        : tally.Bytes;
                    task.Description = Description(tally, clock.GetElapsedTime(started));
                    if (finished)
                        break;
                }
                await work;
            });

    private static string Description(CopyCounters tally, TimeSpan elapsed) =>
        $"[[eos-cp]] {tally.Copied}/{tally.Files} files {HumanSize.Format(tally.Bytes)} "
        + $"{HumanSize.Rate(tally.Bytes, elapsed)}";
}
