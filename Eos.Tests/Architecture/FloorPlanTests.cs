using Eos.Tests.Support;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Eos.Tests.Architecture;

/// <summary>Checks the layering of the modules, which are the top-level folders of each project.</summary>
public class FloorPlanTests
{
    /// <summary>
    /// The modules, lowest layer first. A module may use only those before it, so there are no cycles. The files in a
    /// project's root combine its modules and come after them.
    /// </summary>
    private static readonly string[] Order =
    [
        // Basic types and the client protocol.
        "Eos.Actors/Kernel",
        "Eos.Actors/Layouts",
        "Eos.Actors/Wire",
        "Eos.Actors/Api",
        // The metadata store and the data it holds.
        "Eos.Actors/Remoting",
        "Eos.Actors/Raft",
        "Eos.Actors/Kv",
        "Eos.Actors/Journal",
        "Eos.Actors/Instance",
        "Eos.Actors/Logs",
        "Eos.Actors/Traffic",
        "Eos.Actors/Mounts",
        // Disks, identities and file placement.
        "Eos.Actors/Fst",
        "Eos.Actors/Identity",
        "Eos.Actors/Workflows",
        "Eos.Actors/Scheduling",
        // The namespace, gateways and services.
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
        // Protocol endpoints.
        "Eos.Hosting/Authentication",
        "Eos.Hosting/Callers",
        "Eos.Hosting/XRootD",
        "Eos.Hosting/Http",
        "Eos.Hosting/Local",
        "Eos.Hosting/Resp",
        // The command line.
        "Eos.Cli/Session",
        "Eos.Cli/Render",
        "Eos.Cli/Copying",
        "Eos.Cli/Sync",
        "Eos.Cli/Commands",
        "Eos.Cli/Shell",
        "Eos.Cli",
        // The node, which also runs commands.
        "Eos.Hosting/Setup",
        "Eos.Hosting/Members",
        "Eos.Hosting/Joining",
        "Eos.Hosting/Disks",
        "Eos.Hosting/Backups",
        "Eos.Hosting/Node",
        // Application APIs and the node's entry point.
        "Eos.Hosting/Clients",
        "Eos.Hosting/Embedding",
        "Eos.Hosting",
        "Eos.Host",
        // The mount.
        "Eos.Mount/Fuse",
        "Eos.Mount/Restarts",
        "Eos.Mount/Logins",
        "Eos.Mount/Files",
        "Eos.Mount/Backups",
        "Eos.Mount",
        // The combined executable.
        "Eos.Program/Local",
        "Eos.Program/Demo",
        "Eos.Program/Manual",
        "Eos.Program",
    ];

    /// <summary>
    /// Modules with these name prefixes may use only the listed modules of Eos.Actors.
    /// </summary>
    private static readonly (string Modules, string[] Uses)[] Limits =
    [
        // The command line must not load server modules.
        ("Eos.Actors/Api", ["Kernel", "Wire"]),
        ("Eos.Cli", ["Kernel", "Api", "Client"]),
    ];

    /// <summary>The line limits of the partial types that exceed the file limit. Never raise them.</summary>
    private static readonly Dictionary<string, int> OversizedTypes = new()
    {
        ["Eos.Client.EosClient"] = 900,
        ["Eos.Gateway.GatewayActor"] = 600,
        ["Eos.Gateway.RequestWorker"] = 600,
        ["Eos.Host.XRootD.DataRequests"] = 550,
        ["Eos.Host.XRootD.NameRequests"] = 650,
        ["Eos.Journal.KvClientActor"] = 450,
        ["Eos.Kv.KvEngine"] = 700,
        ["Eos.Namespace.DirectoryActor"] = 600,
        ["Eos.Namespace.DirectoryState"] = 750,

        ["Eos.Raft.RaftLogRows"] = 500,
        ["Eos.Raft.RaftNodeActor"] = 450,
    };

    private static readonly Lazy<FolderGraph> Graph = new(() => new FolderGraph(SourceTree.Product));

    private static readonly Lazy<IReadOnlyList<FolderUse>> Uses = new(() => Graph.Value.Uses);

    [Fact]
    public void Every_module_is_listed_in_the_layer_order() =>
        Assert.Equal(
            Order.Order(StringComparer.Ordinal),
            SourceTree
                .Of(SourceTree.Product)
                .Select(file => ModuleOf(FolderGraph.FolderOf(file.Path)))
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Modules_use_only_modules_below_them() =>
        Assert.Empty(Uses.Value.Where(use => LayerOf(use.Other) > LayerOf(use.Folder)).ToList());

    [Fact]
    public void The_client_API_and_the_command_line_use_only_their_listed_modules() =>
        Assert.Empty(
            from limit in Limits
            from use in Uses.Value
            let other = ModuleOf(use.Other)
            where use.Folder.StartsWith(limit.Modules, StringComparison.Ordinal)
            where other != limit.Modules && other.StartsWith("Eos.Actors", StringComparison.Ordinal)
            where !limit.Uses.Contains(Path.GetFileName(other))
            select use
        );

    [Fact]
    public void Sub_folders_of_a_module_use_each_other_only_as_listed()
    {
        var lines =
            from use in Uses.Value
            let module = ModuleOf(use.Folder)
            where ModuleOf(use.Other) == module && use.Folder != module && use.Other != module
            group Path.GetRelativePath(module, use.Other) by use.Folder into used
            select $"{used.Key}: {string.Join(' ', used.Distinct().Order(StringComparer.Ordinal))}\n";
        RepositoryFile.MustEqual("Eos.Tests/Golden/floor-plan.txt", string.Concat(lines.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public void No_folder_has_more_than_40_source_files() =>
        Assert.Empty(
            SourceTree
                .Of([.. SourceTree.Product, "Eos.Benchmarks", "Eos.Tests"])
                .CountBy(file => FolderGraph.FolderOf(file.Path))
                .Where(folder => folder.Value > 40)
                .ToList()
        );

    /// <summary>
    /// <c>FstProtocol</c> is exempt: it is public, with client messages in Api and server messages in Fst.
    /// </summary>
    [Fact]
    public void The_parts_of_a_partial_type_are_in_one_folder() =>
        Assert.Equal(
            ["Eos.Fst.FstProtocol"],
            from parts in Graph.Value.PartialTypes
            where parts.DistinctBy(FolderGraph.FolderOf).Count() > 1
            select parts.Key
        );

    /// <summary>Nested types, such as a protocol's messages, do not count toward the limit.</summary>
    [Fact]
    public void The_parts_of_a_partial_type_have_at_most_400_lines_together() =>
        Assert.Empty(
            from parts in Graph.Value.PartialTypes
            let members = parts
                .SelectMany(part => part.Members)
                .Where(member => member is not BaseTypeDeclarationSyntax)
            let lines = members.Sum(member => member.ToFullString().Count(c => c == '\n'))
            where lines > OversizedTypes.GetValueOrDefault(parts.Key, 400)
            select $"{parts.Key} {lines}"
        );

    private static string ModuleOf(string folder) => string.Join('/', folder.Split('/').Take(2));

    private static int LayerOf(string folder) => Array.IndexOf(Order, ModuleOf(folder));
}
