using System.Text;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Makes a new file of stored ones: of the parts of an upload, or of the source of a copy.</summary>
internal static class FileJoin
{
    private const int OpensAtOnce = 16;

    /// <summary>
    /// Stores the parts as one file: on their own disks if the file can lie there, else by the server of the new
    /// file. The bytes pass through this node only if that fails, or if the options must be checked against them.
    /// </summary>
    public static async Task<Stored> StoreAsync(
        EosClient client,
        string path,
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
        if (options.Query.Keys.All(key => key is ModifiedOption or CopyOptions.Source))
        {
            try
            {
                var join = options with { Opening = Opening.Join, Beside = [.. shared] };
                return await client.PutAsync(path, await OpenAllAsync(parts, cancel), join, cancel: cancel) with
                {
                    Size = size,
                };
            }
            catch (EosException elsewhere)
                when (elsewhere.Why is not (Errno.NoEntry or Errno.NotPermitted or Errno.QuotaExceeded))
            {
                // a disk is full, damaged or away: other replicas and places may do
            }
        }

        return await BytePipe.StoreAsync(
            client,
            path,
            options with
            {
                Replay = 0,
            },
            (to, ended) => CopyAsync(parts, to, ended),
            cancel
        );
    }

    /// <summary>Writes the bytes of the parts, one after the other.</summary>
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
        foreach (var some in parts.Chunk(OpensAtOnce))
        {
            foreach (var place in await Task.WhenAll(some.Select(part => part.OpenAsync([], cancel))))
                list.Write(Encoding.ASCII.GetBytes($"{place.Capability}\n"));
        }

        list.Position = 0;
        return list;
    }
}
