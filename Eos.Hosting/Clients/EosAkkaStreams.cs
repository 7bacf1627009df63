using Akka;
using Akka.IO;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.Supervision;
using Akka.Util;
using Eos.Api;
using Eos.Client;
using static Eos.Gateway.GatewayProtocol;
using Done = Akka.Done;

namespace Eos.Hosting;

/// <summary>
/// Provides Akka.Streams sources and sinks for a client. They apply backpressure, and do nothing until they are
/// materialized, which may happen more than once.
/// </summary>
public static class EosAkkaStreams
{
    private const int ChunkSize = 64 << 10;

    /// <summary>Returns a source of the contents of one version of a file, in chunks of at most 64 KiB.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The path of the file.</param>
    public static Source<ByteString, NotUsed> ReadSource(this EosClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(path);
        return Source
            .UnfoldResourceAsync<ByteString, Stream>(
                () => client.OpenReadAsync(path, CancellationToken.None),
                ReadChunkAsync,
                CloseAsync
            )
            .WithAttributes(ActorAttributes.CreateSupervisionStrategy(Deciders.StoppingDecider));
    }

    /// <summary>Returns a source of the entries of a directory, in name order. It reads one page at a time.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The path of the directory.</param>
    public static Source<Entry, NotUsed> ListSource(this EosClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(path);
        return Source.From(() => client.ListAsync(path));
    }

    /// <summary>
    /// Returns a sink that stores a file when its stream completes, and nothing if the stream fails. Its task completes
    /// when the file is durable.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The path of the file, which is replaced if it exists.</param>
    /// <param name="options">How to store the file, or null for the defaults.</param>
    public static Sink<ByteString, Task<Stored>> WriteSink(
        this EosClient client,
        string path,
        PutOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(path);
        return Sink.FromGraph(new UploadSink(() => client.CreateAsync(path, options)));
    }

    /// <summary>Returns a source of the changes under a directory in a tree. It never completes.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The root of a tree, or a directory in it.</param>
    /// <param name="since">A cursor, <c>oldest</c>, or an empty string for the changes from now on.</param>
    public static Source<TreeChange, NotUsed> ChangeSource(this EosClient client, string path, string since = "")
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(since);
        return Source.From(() => client.FollowChangesAsync(path, since));
    }

    private static async Task<Option<ByteString>> ReadChunkAsync(Stream file)
    {
        var chunk = new byte[Math.Min(ChunkSize, file.Length - file.Position)];
        await file.ReadExactlyAsync(chunk);
        return chunk.Length > 0 ? ByteString.FromBytes(chunk) : Option<ByteString>.None;
    }

    private static async Task<Done> CloseAsync(Stream file)
    {
        await file.DisposeAsync();
        return Done.Instance;
    }
}
