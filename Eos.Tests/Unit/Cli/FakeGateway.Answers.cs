using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Cli;

/// <summary>Builds the responses about files and filesystems.</summary>
internal sealed partial class FakeGateway
{
    private IEnumerable<TreeRow> Rows(Find find) =>
        find.Query.Detail == FindDetail.Counts
            ? []
            : _tree
                .Where(e =>
                    (e.Key + "/").StartsWith(find.Path + "/", StringComparison.Ordinal)
                    && (e.Value.Kind == EntryKind.Directory ? find.Query.Directories : find.Query.Files)
                )
                .Select(e =>
                    Information(find.Head.Op, e.Key, e.Value) switch
                    {
                        FileInformation file => new TreeRow(e.Key, EntryKind.File, "")
                        {
                            File = file.File,
                            Parent = file.Parent,
                        },
                        var found => new TreeRow(e.Key, EntryKind.Directory, "")
                        {
                            Directory = ((DirectoryInformation)found).Directory,
                            Tree = new TreeCounts(7, 3, 123, FixedTime),
                        },
                    }
                );

    private static AdminRecord Counted(string key, string value) =>
        AdminRecord
            .Empty.Add(key, value)
            .Add("gid", "all")
            .Add("cmd", "Stat")
            .Add("total", 7ul)
            .Add("5s", 1ul)
            .Add("60s", 2ul)
            .Add("300s", 3ul)
            .Add("3600s", 4ul);

    private Listing Page(OpId op, List list)
    {
        var prefix = list.Path.TrimEnd('/') + "/";
        var names = _tree
            .Where(e =>
                e.Key.StartsWith(prefix, StringComparison.Ordinal)
                && e.Key.Length > prefix.Length
                && !e.Key[prefix.Length..].Contains('/')
            )
            .Select(e => e.Value)
            .Where(e => string.CompareOrdinal(e.Name, list.After) > 0)
            .ToList();
        return new Listing(op, [.. names.Take(PageSize)], names.Count > PageSize);
    }

    private static IFinal Information(OpId op, string path, Entry entry) =>
        entry.Kind == EntryKind.File
            ? new FileInformation(
                op,
                path,
                new DirectoryId(3),
                new FileRecord(
                    new FileId(entry.Id),
                    new OpenId(op),
                    entry.Attributes.Owner,
                    entry.Attributes.Mode,
                    entry.Attributes.Times,
                    new Content(
                        entry.Size,
                        entry.Checksum,
                        LayoutId.Create(LayoutType.Replica, 1, ChecksumType.Adler32),
                        [new FsId(1)]
                    ),
                    ImmutableSortedDictionary<string, string>.Empty.Add("user.tag", "a b")
                ),
                [Filesystem]
            )
            : new DirectoryInformation(
                op,
                path,
                new DirectoryRecord(
                    new DirectoryId(entry.Id),
                    DirectoryId.Root,
                    entry.Attributes.Owner,
                    entry.Attributes.Mode,
                    entry.Attributes.Times,
                    ImmutableSortedDictionary<string, string>
                        .Empty.Add("sys.forced.space", "default")
                        .Add("user.tag", "a b")
                ),
                4,
                2,
                99
            )
            {
                Tree = new TreeCounts(40, 20, 990, FixedTime),
            };

    private static FsView Filesystem =>
        new(
            new FstProtocol.FsReport(
                new FstProtocol.FsIdentity(
                    new FsId(1),
                    "uuid-1",
                    "node1",
                    8001,
                    "/data/fst/1",
                    "default",
                    "default.0",
                    "here"
                ),
                FstProtocol.ConfigStatus.ReadWrite,
                new FstProtocol.FsHealth(FstProtocol.BootStatus.Booted, Errno.None, ""),
                new FstProtocol.FsUsage(1000, 750, 10, 500, 400, 3),
                FstProtocol.FsLoad.Idle,
                1,
                1,
                FixedTime
            ),
            Activity.Online
        );
}
