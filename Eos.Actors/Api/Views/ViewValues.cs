using System.Collections.Immutable;
using System.Globalization;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Indicates whether a filesystem or node is in service, like EOS's `active`. New values may only be appended.
/// </summary>
public enum Activity
{
    Undefined = 0,
    Online = 1,
    Offline = 2,
    Overload = 3,
}

/// <summary>One filesystem: its last report with what is configured, and whether that report still counts.</summary>
public sealed record FsView(FstProtocol.FsReport Report, Activity Active)
{
    public FsConfiguration Configured { get; init; } = FsConfiguration.None;

    public FsId Id => Report.Identity.Id;

    /// <summary>Whether bytes can be read from it now. `draindead` counts as lost, `empty` has nothing.</summary>
    public bool Serves => Active == Activity.Online && Report.Status >= FstProtocol.ConfigStatus.GroupDrain;
}

/// <summary>One node, summed over its filesystems.</summary>
/// <param name="Name">`host:port`, or whatever it was configured as.</param>
/// <param name="Active">Whether it reports.</param>
/// <param name="HeartbeatAge">Since its last report.</param>
/// <param name="Keys">What is configured.</param>
public sealed record NodeView(
    string Name,
    string Host,
    int Port,
    string Geotag,
    Activity Active,
    TimeSpan HeartbeatAge,
    ViewSums Sums,
    ImmutableSortedDictionary<string, string> Keys
)
{
    /// <summary>
    /// Times of files and the ends of tickets are compared between nodes: a larger difference than this is noticed.
    /// </summary>
    public static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(2);

    /// <summary>The key that says whether it is to serve.</summary>
    public const string StatusKey = "status";

    /// <summary>`on` or `off`.</summary>
    public string Status => Keys.GetValueOrDefault(StatusKey, "on");

    /// <summary>As its newest report has it.</summary>
    public FstProtocol.FsSystem System { get; init; } = FstProtocol.FsSystem.None;

    /// <summary>How far its clock is ahead of the clock of the node that answers.</summary>
    public TimeSpan ClockOffset { get; init; }

    /// <summary>What is wrong with its clock, in words; null: nothing that matters.</summary>
    public string? ClockProblem =>
        ClockOffset.Duration() <= ClockTolerance
            ? null
            : string.Create(
                CultureInfo.InvariantCulture,
                $"its clock is {ClockOffset.Duration().TotalSeconds:0.0} s {(ClockOffset > TimeSpan.Zero ? "ahead" : "behind")}"
            );
}

/// <summary>One group.</summary>
/// <param name="Status">on, off or drain.</param>
public sealed record GroupView(string Name, string Status, ViewSums Sums);

/// <summary>One space, summed over its filesystems.</summary>
/// <param name="Keys">What is configured.</param>
public sealed record SpaceView(string Name, int Groups, ViewSums Sums, ImmutableSortedDictionary<string, string> Keys);
