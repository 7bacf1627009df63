using System.Globalization;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>
/// Implements <c>ns stat|cache|reserve-ids|compact</c>, and rejects <c>ns</c> commands that do not apply.
/// </summary>
internal static class NsVerbs
{
    private static readonly string[] Types =
    [
        "files",
        "directories",
        "all",
        "files-repair",
        "directories-repair",
        "all-repair",
    ];

    public static readonly AdminVerb[] All =
    [
        new("ns", "stat", AdminRight.Everybody, f =>
            f.Has("reset") && !f.Who.IsRoot
                ? Refuse(Errno.NotPermitted, "only root can reset the counters")
                : Count(new GatewaySignals.ReadCounts(f.Has("all"), f.Has("apps"), f.Has("reset")))
        ),
        new("ns", "salvage", AdminRight.Root, f => Run(facts => new SalvageOperation(f, facts))),
        new("ns", "cache set", AdminRight.Root, SetCache),
        new("ns", "cache drop", AdminRight.Root, _ =>
            Broadcast(new UpkeepProtocol.Forget(default), "success: unloaded directories and cleared gateway caches")
        ),
        new("ns", "cache drop-single-container", AdminRight.Root, f =>
            Digits.Parse<ulong>(f.Word(0)) is { } id and > 0
                ? Broadcast(
                    new UpkeepProtocol.Forget(new DirectoryId(id)),
                    $"success: unloaded container {id} and removed it from gateway caches"
                )
                : Refuse(Errno.Invalid, $"'{f.Word(0)}' is not a valid container id")
        ),
        new("ns", "cache drop-single-file", AdminRight.Root, _ =>
            Refuse(Errno.NotSupported, "files are cached with their directory; use 'ns cache drop-single-container'")
        ),
        new("ns", "reserve-ids", AdminRight.Root, ReserveIds),
        new("ns", "compact", AdminRight.Root, Compact),
        new("ns", "compact status", AdminRight.Everybody, _ =>
            AskThisNode(UpkeepProtocol.Name, new UpkeepProtocol.Ask(), answers => Say(StatusOf(answers)))
        ),
        Unsupported("mutex", "there is no global namespace lock; each directory is an actor"),
        Unsupported("behaviour", "the namespace has no configurable behaviours"),
    ];

    private static AdminVerb Unsupported(string verb, string why) =>
        new("ns", verb, AdminRight.Everybody, _ => Refuse(Errno.NotSupported, $"ns {verb}: {why}"));

    private static AdminVerdict Broadcast(UpkeepProtocol.IToGateway message, string line) =>
        AskNodes(UpkeepProtocol.Name, message, answers => Say($"{line} on {answers.Length} node(s)"));

    private static AdminVerdict SetCache(AdminFacts f)
    {
        if (f.Has("files"))
            return Refuse(
                Errno.NotSupported,
                "there is no separate file cache to size; files are cached with their directories"
            );
        if (!Digits.TryParse(f.Option("directories"), out uint max) || max is < 16 or > 100_000_000)
            return Refuse(Errno.Invalid, "ns cache set -d takes a number from 16 to 100000000");
        return Broadcast(
            new UpkeepProtocol.Remember(max),
            $"success: limited the gateway cache to {max} directories until the next restart"
        );
    }

    private static AdminVerdict ReserveIds(AdminFacts f)
    {
        if (
            f.Request.Arguments.Length != 2
            || Digits.Parse<ulong>(f.Word(0)) is not { } file
            || Digits.Parse<ulong>(f.Word(1)) is not { } directory
            || Math.Max(file, directory) > 1UL << 60
        )
            return Refuse(Errno.Invalid, "ns reserve-ids takes a file id and a container id");
        return Run(facts => new ReservedIds(f.Request, file, directory, f.Who, facts));
    }

    /// <summary>
    /// Handles <c>off</c> and <c>on [delay [interval [type]]]</c>. The type is ignored, because files and directories
    /// are stored together.
    /// </summary>
    private static AdminVerdict Compact(AdminFacts f)
    {
        if (f.Request.Arguments is ["off"])
            return Set(
                new UpkeepProtocol.Set(false, TimeSpan.Zero, TimeSpan.Zero),
                "success: disabled online compaction"
            );
        if (f.Word(0) != "on" || f.Request.Arguments.Length > 4)
            return Refuse(Errno.Invalid, "ns compact takes: off, or on [delay [interval [type]]]");
        if (Seconds(f.Word(1)) is not { } delay || Seconds(f.Word(2)) is not { } interval)
            return Refuse(Errno.Invalid, "delay and interval must be numbers of seconds");
        if (f.Word(3).Length > 0 && !Types.Contains(f.Word(3)))
            return Refuse(Errno.Invalid, $"unknown type '{f.Word(3)}'; use one of {string.Join(' ', Types)}");
        return Set(
            new UpkeepProtocol.Set(true, delay, interval),
            string.Create(
                CultureInfo.InvariantCulture,
                $"success: configured online compaction to run in {delay.TotalSeconds} seconds from now (might be "
                    + $"delayed up to 60 seconds) and every {interval.TotalSeconds} seconds"
            )
        );
    }

    private static AdminVerdict Set(UpkeepProtocol.Set wish, string line) =>
        AskNodes(UpkeepProtocol.Name, wish, answers =>
            answers.IsEmpty ? Refuse(Errno.TryAgain, "no node responded") : Say(line)
        );

    private static string StatusOf(IEnumerable<INodeReply> answers) =>
        answers.OfType<UpkeepProtocol.Status>().FirstOrDefault()?.Text ?? CompactionState.Start.Text(TimeSpan.Zero);

    private static TimeSpan? Seconds(string arg) =>
        arg.Length == 0 ? TimeSpan.Zero
        : Digits.TryParse(arg, out uint seconds) ? TimeSpan.FromSeconds(seconds)
        : null;
}
