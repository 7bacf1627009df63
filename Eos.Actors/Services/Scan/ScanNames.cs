using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Uplinks;
using static Eos.Kv.SystemProtocol;

namespace Eos.Services;

/// <summary>The namespace queries that a scanner needs. Failures throw <see cref="EosException"/>.</summary>
internal interface IScanNames
{
    /// <summary>Returns the next files that the index lists for the filesystem, in id order.</summary>
    Task<ScanPage> ListAsync(FileId after, int max);

    /// <summary>Looks up at most <see cref="LookupFiles.Max"/> files in a directory. Omits missing ones.</summary>
    Task<ImmutableArray<FileRecord>> LookUpAsync(DirectoryId directory, ImmutableArray<FileId> files);
}

/// <param name="HasMore">Whether the index had more files when the page was read.</param>
internal sealed record ScanPage(ImmutableArray<(FileId File, DirectoryId Directory)> Rows, bool HasMore);

internal sealed class ScanNames(IndexReader rows, IActorRef directories, FsId fs) : IScanNames
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly OpSource _ops = OpSource.Fresh();

    public async Task<ScanPage> ListAsync(FileId after, int max)
    {
        var from = NamespaceIndex.Key(fs, after);
        var scan = new ScanIndex(NamespaceIndex.Replicas, NamespaceIndex.Key(fs), from, max);
        return await rows.ReadAsync(scan, Timeout) is IndexRows page
            ? new ScanPage(
                [
                    .. page.Rows.Select(r =>
                        (NamespaceIndex.FileOf(r.Key.Span), NamespaceIndex.DirectoryOf(r.Value.Span))
                    ),
                ],
                page.More
            )
            : throw new EosException(Errno.TryAgain, "the metadata store does not respond");
    }

    public async Task<ImmutableArray<FileRecord>> LookUpAsync(DirectoryId directory, ImmutableArray<FileId> files)
    {
        try
        {
            return await directories.Ask(new LookupFiles(directory, _ops.Next(), files), Timeout) switch
            {
                FilesFound found => [.. found.Files.Select(entry => entry.File)],
                DirectoryProtocol.Unknown => throw Silent(),
                _ => [],
            };
        }
        catch (AskTimeoutException)
        {
            throw Silent();
        }

        EosException Silent() => new(Errno.TryAgain, $"directory {directory} does not respond");
    }
}
