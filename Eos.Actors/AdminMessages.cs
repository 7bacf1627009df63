using System.Collections.Immutable;
using Eos.Admin;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Logs;
using Eos.Traffic;

namespace Eos;

/// <summary>
/// The messages that <see cref="AdminSerializer"/> handles: infrequent ones between nodes, never stored. Type and field
/// names are serialized and must not change.
/// </summary>
internal static class AdminMessages
{
    public static IReadOnlySet<Type> All { get; } =
        new HashSet<Type>
        {
            typeof(LogProtocol.SetLevel),
            typeof(LogProtocol.AskLevel),
            typeof(LogProtocol.Read),
            typeof(LogProtocol.Level),
            typeof(LogProtocol.Lines),
            typeof(LogProtocol.NotMeant),
            typeof(NodeAdminProtocol.Order),
            typeof(NodeAdminProtocol.NotMine),
            typeof(NodeAdminProtocol.Answer),
            typeof(NodeAdminProtocol.Failed),
            typeof(TrafficProtocol.Ask),
            typeof(TrafficProtocol.Answer),
            typeof(UpkeepProtocol.Set),
            typeof(UpkeepProtocol.Ask),
            typeof(UpkeepProtocol.Status),
            typeof(UpkeepProtocol.Compact),
            typeof(UpkeepProtocol.Compacted),
            typeof(UpkeepProtocol.Forget),
            typeof(UpkeepProtocol.Remember),
            typeof(UpkeepProtocol.ReadUsers),
            typeof(UpkeepProtocol.Done),
        };

    /// <summary>The field types of the messages, other than numbers, booleans and strings.</summary>
    public static IEnumerable<Type> FieldTypes =>
        [
            typeof(DirectoryId),
            typeof(Errno),
            typeof(GatewayProtocol.AdminPair),
            typeof(GatewayProtocol.AdminRecord),
            typeof(ImmutableArray<GatewayProtocol.AdminPair>),
            typeof(ImmutableArray<GatewayProtocol.AdminRecord>),
            typeof(ImmutableArray<LogLine>),
            typeof(ImmutableArray<string>),
            typeof(ImmutableArray<TrafficProtocol.Row>),
            typeof(ImmutableArray<ulong>),
            typeof(ImmutableSortedDictionary<string, string>),
            typeof(Instant),
            typeof(KeyValuePair<string, string>),
            typeof(LogLine),
            typeof(Severity),
            typeof(TimeSpan),
            typeof(TrafficProtocol.Row),
            typeof(TrafficProtocol.Subject),
        ];
}
