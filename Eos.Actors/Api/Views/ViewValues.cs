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

/// <summary>A filesystem's last report and configuration, and whether the report is still current.</summary>
[Wire("fs-view")]
public sealed partial record FsView([Field(1)] FstProtocol.FsReport Report, [Field(2)] Activity Active)
{
    [Field(3)]
    public FsConfiguration Configured { get; init; } = FsConfiguration.None;

    public FsId Id => Report.Identity.Id;

    /// <summary>
    /// Whether the filesystem is readable. <c>draindead</c> counts as lost; <c>empty</c> has no data.
    /// </summary>
    public bool Serves => Active == Activity.Online && Report.Status >= FstProtocol.ConfigStatus.GroupDrain;
}

/// <summary>The state of a node, with totals over its filesystems.</summary>
/// <param name="Name">The node's <c>host:port</c>, or the name under which it was configured.</param>
/// <param name="Active">Whether the node is sending reports.</param>
/// <param name="HeartbeatAge">The time since the node's last report.</param>
/// <param name="Keys">The configured settings.</param>
[Wire("node-view")]
public sealed partial record NodeView(
    [Field(1)] string Name,
    [Field(2)] string Host,
    [Field(3)] int Port,
    [Field(4)] string Geotag,
    [Field(5)] Activity Active,
    [Field(6)] TimeSpan HeartbeatAge,
    [Field(7)] ViewSums Sums,
    [Field(8)] ImmutableSortedDictionary<string, string> Keys
)
{
    /// <summary>The max clock offset before a warning. Nodes compare file times and ticket expiry times.</summary>
    public static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(2);

    /// <summary>The key of the setting that enables or disables the node.</summary>
    public const string StatusKey = "status";

    /// <summary>The configured status: <c>on</c> or <c>off</c>.</summary>
    public string Status => Keys.GetValueOrDefault(StatusKey, "on");

    /// <summary>The process and machine information from the node's latest report.</summary>
    [Field(9)]
    public FstProtocol.FsSystem System { get; init; } = FstProtocol.FsSystem.None;

    /// <summary>How far this node's clock is ahead of the responding node's clock.</summary>
    [Field(10)]
    public TimeSpan ClockOffset { get; init; }

    /// <summary>A description of the clock offset, or null if the offset is within tolerance.</summary>
    public string? ClockProblem =>
        ClockOffset.Duration() <= ClockTolerance
            ? null
            : string.Create(
                CultureInfo.InvariantCulture,
                $"its clock is {ClockOffset.Duration().TotalSeconds:0.0} s {(ClockOffset > TimeSpan.Zero ? "ahead" : "behind")}"
            );
}

/// <summary>The state of a filesystem group, with totals over its filesystems.</summary>
/// <param name="Status"><c>on</c>, <c>off</c> or <c>drain</c>.</param>
[Wire("group-view")]
public sealed partial record GroupView([Field(1)] string Name, [Field(2)] string Status, [Field(3)] ViewSums Sums);

/// <summary>The state of a space, with totals over its filesystems.</summary>
/// <param name="Keys">The configured settings.</param>
[Wire("space-view")]
public sealed partial record SpaceView(
    [Field(1)] string Name,
    [Field(2)] int Groups,
    [Field(3)] ViewSums Sums,
    [Field(4)] ImmutableSortedDictionary<string, string> Keys
);
