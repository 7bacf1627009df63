using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

// A gateway uses the name of a subdirectory only under a lease. The parent grants it with its reply, and lets the name
// go only after it has recalled or outwaited all leases on it. See docs/internals/names.md.

/// <summary>Leases the subdirectory's name in a reply, and renews the names that came with the same version.</summary>
/// <param name="Version">A number that changes whenever a subdirectory is about to lose its name.</param>
/// <param name="Term">The duration of the lease, counted from the time at which the gateway asked.</param>
[Wire("name-grant")]
internal sealed partial record NameGrant([Field(1)] ulong Version, [Field(2)] TimeSpan Term)
{
    /// <summary>It is not a setting, because a directory outwaits leases that other nodes have granted.</summary>
    public static readonly TimeSpan MaxTerm = TimeSpan.FromSeconds(10);

    /// <summary>Shortens a time by the 1% by which the clocks of two machines may differ in speed.</summary>
    public static TimeSpan LessDrift(TimeSpan time) => time - time.Duration() / 100;
}

/// <summary>
/// Tells a gateway to stop using names of subdirectories. The reply is <see cref="NameForgotten"/>. A directory sends
/// it to recall leases.
/// </summary>
[Message("gateway.name-moved")]
internal sealed partial record NameMoved(
    [Field(1)] DirectoryId Source,
    [Field(2)] string Name,
    [Field(3)] DirectoryId Target,
    [Field(4)] string NewName
)
{
    /// <summary>The name of the gateway's child that receives this message.</summary>
    public const string Recipient = "moved-names";

    /// <summary>Further names in the source directory.</summary>
    [Field(5, As = nameof(GatewayWire.LineCodec))]
    public ImmutableArray<string> OtherNames { get; init; } = [];

    public static NameMoved Recalling(DirectoryId directory, ImmutableArray<string> names) =>
        new(directory, names[0], directory, names[0]) { OtherNames = names[1..] };

    public HashSet<(DirectoryId Directory, string Name)> ListNames() =>
        [(Source, Name), (Target, NewName), .. OtherNames.Select(name => (Source, name))];
}

/// <summary>Confirms that the gateway no longer uses the names, and that no command of it can still do so.</summary>
[Message("gateway.name-forgotten")]
internal sealed partial record NameForgotten;

/// <summary>A time on the monotonic clock of one process.</summary>
[Wire("process-time")]
internal readonly partial record struct ProcessTime([Field(1)] Guid Process, [Field(2)] Instant Time)
{
    public static Guid ThisProcess { get; } = OpSource.Fresh().Next().Client;
}

/// <summary>
/// A command that was addressed by path, and that must not be applied once the leases on that path have ended. The
/// reply is that of the command, or <see cref="TooLate"/>.
/// </summary>
/// <param name="Deadline">The end of the leases. If it is on another process's clock, it counts as passed.</param>
internal sealed record TimedCommand(ICommand Command, ProcessTime Deadline) : IForDirectory
{
    public DirectoryId Directory => Command.Directory;

    /// <summary>Returns the command if the message is a <see cref="TimedCommand"/>, or else the message.</summary>
    public static object Unwrap(object message) => message is TimedCommand timed ? timed.Command : message;
}

/// <summary>Reports that a <see cref="TimedCommand"/> has missed its deadline, and has not been applied.</summary>
/// <param name="Now">The directory's time, from which the gateway computes its next deadlines.</param>
[Message("dir.too-late")]
internal sealed partial record TooLate(DirectoryId Directory, OpId Op, [Field(3)] ProcessTime Now) : IReply;
