using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>Downloads files for a caller that already relies on the size and checksum of their entries.</summary>
internal static class ListedFiles
{
    /// <summary>Like <see cref="EosClient.GetAsync"/>, but leaves out what was appended since the listing.</summary>
    /// <param name="listed">See <see cref="Download.Listed"/>.</param>
    public static Task<long> GetListedAsync(
        this EosClient client,
        string path,
        (ulong Size, Checksum Checksum)? listed,
        Stream target,
        IProgress<long>? progress,
        ImmutableSortedDictionary<string, string>? options,
        CancellationToken cancel
    )
    {
        var download = client.CreateDownload(path, null, excluded =>
            client.OpenReadAsync(path, excluded, options, cancel)
        );
        download.Listed = listed;
        return download.RunAsync(target, progress, cancel);
    }
}
