namespace Eos.Tests.Architecture;

/// <summary>The floor plan: which room, a folder of the product, may use which.</summary>
public class FloorPlanTests
{
    /// <summary>
    /// The rooms from the ground up. Each uses only those before it, so there are no circles. What lies beside the
    /// folders of a project puts them together, and stands above them.
    /// </summary>
    private static readonly string[] Order =
    [
        // what everything is written with, and what clients may say
        "Eos.Actors/Kernel",
        "Eos.Actors/Layouts",
        "Eos.Actors/Wire",
        "Eos.Actors/Api",
        // the replicated group, and what stands in it
        "Eos.Actors/Remoting",
        "Eos.Actors/Raft",
        "Eos.Actors/Kv",
        "Eos.Actors/Journal",
        "Eos.Actors/Instance",
        "Eos.Actors/Logs",
        "Eos.Actors/Traffic",
        "Eos.Actors/Mounts",
        // disks, callers, and where files go
        "Eos.Actors/Fst",
        "Eos.Actors/Identity",
        "Eos.Actors/Workflows",
        "Eos.Actors/Scheduling",
        // the instance
        "Eos.Actors/Views",
        "Eos.Actors/Namespace",
        "Eos.Actors/Master",
        "Eos.Actors/Roster",
        "Eos.Actors/Uplinks",
        "Eos.Actors/Transfers",
        "Eos.Actors/Client",
        "Eos.Actors/Operations",
        "Eos.Actors/Admin",
        "Eos.Actors/Gateway",
        "Eos.Actors/Services",
        "Eos.Actors",
        // ports
        "Eos.Hosting/Authentication",
        "Eos.Hosting/Callers",
        "Eos.Hosting/XRootD",
        "Eos.Hosting/Http",
        "Eos.Hosting/Local",
        "Eos.Hosting/Resp",
        "Eos.Hosting",
        // the command line
        "Eos.Cli/Session",
        "Eos.Cli/Render",
        "Eos.Cli/Copying",
        "Eos.Cli/Commands",
        "Eos.Cli/Shell",
        "Eos.Cli",
        // the node, which also runs commands
        "Eos.Host/Setup",
        "Eos.Host/Members",
        "Eos.Host/Joining",
        "Eos.Host/Disks",
        "Eos.Host/Backups",
        "Eos.Host",
        // the mount
        "Eos.Mount/Fuse",
        "Eos.Mount/Restarts",
        "Eos.Mount/Logins",
        "Eos.Mount/Files",
        "Eos.Mount",
        // the one program
        "Eos.Program/Local",
        "Eos.Program/Demo",
        "Eos.Program/Manual",
        "Eos.Program",
    ];

    /// <summary>
    /// Rooms that use less than the order lets them, by how their names begin: of Eos.Actors only these.
    /// </summary>
    private static readonly (string Rooms, string[] Uses)[] Limits =
    [
        // a command line loads nothing else
        ("Eos.Actors/Api", ["Kernel", "Wire"]),
        ("Eos.Cli", ["Kernel", "Api", "Client"]),
    ];

    private static readonly Lazy<IReadOnlyList<RoomUse>> Uses = new(() =>
        new Rooms("Eos.Actors", "Eos.Hosting", "Eos.Host", "Eos.Cli", "Eos.Mount", "Eos.Program").Uses
    );

    [Fact]
    public void Every_room_has_its_place_in_the_order() =>
        Assert.Equal(
            Order.Order(StringComparer.Ordinal),
            SourceTree
                .Of("Eos.Actors", "Eos.Hosting", "Eos.Host", "Eos.Cli", "Eos.Mount", "Eos.Program")
                .Select(file => Rooms.RoomOf(file.Path))
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Rooms_use_only_rooms_below_them() =>
        Assert.Empty(
            Uses.Value.Where(use => Array.IndexOf(Order, use.Other) > Array.IndexOf(Order, use.Room)).ToList()
        );

    [Fact]
    public void What_clients_need_loads_nothing_else() =>
        Assert.Empty(
            from limit in Limits
            from use in Uses.Value
            where use.Room.StartsWith(limit.Rooms, StringComparison.Ordinal)
            where use.Other.StartsWith("Eos.Actors", StringComparison.Ordinal)
            where !limit.Uses.Contains(use.Other.Split('/')[^1])
            select use
        );
}
