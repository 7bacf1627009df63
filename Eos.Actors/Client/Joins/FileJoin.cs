using System.Text;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Creates a file from stored files: the parts of a multipart upload, or the source of a copy.</summary>
internal static class FileJoin
{
    private const int MaxConcurrentOpens = 16;

    /// <summary>
    /// Joins the parts into one file: on their own disks if possible, otherwise on the new file's server. The bytes
    /// pass through this node only if that fails, or if the options require checking the contents.
    /// </summary>
    public static async Task<Stored> StoreAsync(
        UploadTarget target,
        List<FileSnapshot> parts,
        PutOptions options,
        CancellationToken cancel
    )
    {
        var size = (ulong)parts.Sum(part => part.Size);
        options = options with { Size = size };
        var shared = parts
            .Select(part => part.File.Content.Locations.Where(_ => !part.File.Content.Layout.IsCoded))
            .Aggregate((all, next) => all.Intersect(next).ToList());
        if (options.Query.Keys.All(key => key is ModifiedOption or CopyOptions.Source or CopyOptions.Private))
        {
            try
            {
                var join = options with { Opening = Opening.Join, Beside = [.. shared] };
                var list = await OpenAllAsync(parts, cancel);
                return await new Upload(target).RunAsync(list, join, null, cancel) with { Size = size };
            }
            catch (EosException elsewhere)
                when (elsewhere.Why is not (Errno.NoEntry or Errno.NotPermitted or Errno.QuotaExceeded))
            {
                // A disk is full, damaged or offline. Other replicas or locations may work.
            }
        }

        return await BytePipe.StoreAsync(
            target,
            options with
            {
                Replay = 0,
            },
            (to, ended) => CopyAsync(parts, to, ended),
            cancel
        );
    }

    /// <summary>Writes the contents of the parts in order.</summary>
    public static async Task CopyAsync(
        IEnumerable<FileSnapshot> parts,
        System.IO.Pipelines.PipeWriter to,
        CancellationToken cancel
    )
    {
        foreach (var part in parts)
            await part.CopyToAsync(to.AsStream(leaveOpen: true), null, cancel);
    }

    private static async Task<Stream> OpenAllAsync(List<FileSnapshot> parts, CancellationToken cancel)
    {
        var list = new MemoryStream();
        foreach (var some in parts.Chunk(MaxConcurrentOpens))
        {
            foreach (var place in await Task.WhenAll(some.Select(part => part.OpenAsync(cancel))))
                list.Write(Encoding.ASCII.GetBytes($"{place.Capability}\n"));
        }

        list.Position = 0;
        return list;
    }
}
