using Eos.Api;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Fills an empty file from a seekable stream, without reading or writing its <see cref="Holes"/>.</summary>
internal static class SparseCopy
{
    private const int BufferSize = 1 << 20;

    public static async Task RunAsync(
        EosClient client,
        Stream data,
        string holes,
        Redirect update,
        CancellationToken cancel
    )
    {
        var changes = new ChangeStream(client.DataPorts, update);
        try
        {
            await WriteRangesAsync(data, changes, holes, cancel);
            await changes.CommitAsync(cancel);
        }
        catch (TransferFault fault)
        {
            throw fault.ToEosException();
        }
        finally
        {
            await changes.AbortAsync();
        }
    }

    private static async Task WriteRangesAsync(
        Stream data,
        ChangeStream changes,
        string holes,
        CancellationToken cancel
    )
    {
        var size = data.Length;
        var buffer = new byte[BufferSize];
        foreach (var (start, end) in Holes.Parse(holes).Where(hole => hole.Start < size).Append((size, size)))
        {
            while (data.Position < start && !changes.HasFailed)
            {
                var offset = data.Position;
                var bytes = buffer.AsMemory(0, (int)Math.Min(BufferSize, start - offset));
                await data.ReadExactlyAsync(bytes, cancel);
                if (bytes.Span.ContainsAnyExcept((byte)0)) // Only the largest holes are recorded.
                    await changes.WriteAsync(to => UpdateFrames.WriteAsync(to, offset, bytes, cancel), cancel);
            }
            data.Position = Math.Min(end, size);
        }
        await changes.WriteAsync(to => UpdateFrames.WriteLengthAsync(to, size, cancel), cancel);
    }
}
