using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>fs dumpmd</c> and the risk analysis of <c>fs status</c>.</summary>
/// <param name="report">Formats a batch of files. The last batch also gets the number of pending deletions.</param>
internal sealed class FsFilesOperation(
    Administer request,
    FsId fs,
    Func<IReadOnlyList<FsFile>, OperationFacts, ulong, (IEnumerable<AdminRecord>, IEnumerable<string>)> report,
    VirtualIdentity who,
    OperationFacts facts
) : FsRowsOperation(request, fs, who, facts)
{
    protected override async Task HandleAsync(IReadOnlyList<FsFile> files, bool isLast)
    {
        if ((isLast ? await CountUnlinkedAsync() : 0) is not { } waiting)
        {
            Failure = Refuse(Errno.TryAgain, $"the pending deletions of filesystem {Fs} cannot be read");
            return;
        }

        var (records, lines) = report(files, Facts, waiting);
        Records.AddRange(records);
        Lines.AddRange(lines);
    }
}

/// <summary>Pure functions that format reports about the files of a filesystem.</summary>
internal static class FsFiles
{
    /// <summary>Formats <c>fs dumpmd</c>: one line per file with the requested fields, or all with <c>-m</c>.</summary>
    public static (IEnumerable<AdminRecord>, IEnumerable<string>) Dump(AdminFacts f, IReadOnlyList<FsFile> files)
    {
        var ghosts = files.Where(file => file.Record is null).Select(file => $"# warning: ghost entry fxid={file.Id}");
        return (
            [],
            f.Has("s")
                ? ghosts
                : ghosts.Concat(
                    files.Where(file => file.Record is not null).Select(file => Line(f, file, file.Record!))
                )
        );
    }

    /// <summary>Counts the files that are at risk or inaccessible, and with <c>-l</c> lists them.</summary>
    public static (IEnumerable<AdminRecord>, IEnumerable<string>) Risk(
        AdminFacts f,
        IReadOnlyList<FsFile> files,
        OperationFacts facts,
        ulong waiting
    )
    {
        var places = facts.Places;
        var judged = files
            .Where(file => file.Record is not null)
            .Select(file => (file.Path, places.Evaluate(file.Record!.Content, file.Findings).State))
            .ToList();
        var record = AdminRecord
            .Empty.Add("files", (ulong)judged.Count)
            .Add("healthy", (ulong)judged.Count(j => j.State > FileState.Degraded))
            .Add("risk", (ulong)judged.Count(j => j.State == FileState.Degraded))
            .Add("inaccessible", (ulong)judged.Count(j => j.State < FileState.Degraded))
            .Add("pending", waiting);
        return (
            [record],
            f.Has("l")
                ? judged
                    .Where(j => j.State <= FileState.Degraded)
                    .Select(j =>
                        $"{(j.State < FileState.Degraded ? "inaccessible" : "at risk     ")} {PlainText.Name(j.Path)}"
                    )
                : []
        );
    }

    private static string Line(AdminFacts f, FsFile file, FileRecord record)
    {
        var content = record.Content;
        if (f.Has("m"))
        {
            var unlinked = file.Unlinked.Select(fs => $"!{fs}");
            var locations = string.Join(',', content.Locations.Select(fs => fs.ToString()).Concat(unlinked));
            return string.Create(
                CultureInfo.InvariantCulture,
                $"id={file.Id.Value}&cid={file.Parent.Value}&uid={record.Owner.Uid}&gid={record.Owner.Gid}"
                    + $"&size={content.Size}&ctime={record.Times.Changed.Seconds}&mtime={record.Times.Modified.Seconds}"
                    + $"&lid={content.Layout.Value}&location={locations}&checksum={content.Checksum.Hex}"
                    + $"&name={EscapeName(FileNameOf(file.Path))}&container={EscapeName(Parent(file.Path))}"
            );
        }
        var isAll = !(f.Has("path") || f.Has("fid") || f.Has("fxid") || f.Has("size"));
        var hasOther = isAll || f.Has("fid") || f.Has("fxid") || f.Has("size");
        List<string> parts = [];
        if (isAll || f.Has("path"))
            parts.Add($"path={(hasOther ? PlainText.Value(file.Path) : PlainText.Name(file.Path))}");
        if (isAll || f.Has("fid"))
            parts.Add($"fid={file.Id.Value}");
        if (isAll || f.Has("fxid"))
            parts.Add($"fxid={file.Id}");
        if (isAll || f.Has("size"))
            parts.Add($"size={content.Size}");
        return string.Join(' ', parts);
    }

    /// <summary>Escapes a name for an ampersand-separated list, as EOS does.</summary>
    private static string EscapeName(string name) =>
        PlainText.OneLine(name).Replace("&", "#AND#", StringComparison.Ordinal);

    private static string FileNameOf(string path) => path[(path.LastIndexOf('/') + 1)..];

    private static string Parent(string path) => path[..(path.LastIndexOf('/') + 1)];
}
