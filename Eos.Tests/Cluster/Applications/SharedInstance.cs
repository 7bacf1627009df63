using Eos.Client;
using Eos.Hosting;

namespace Eos.Tests.Cluster;

/// <summary>A <see cref="TemporaryInstance"/> shared by the client tests.</summary>
public sealed class SharedInstance : IAsyncLifetime
{
    public TemporaryInstance Eos { get; private set; } = null!;

    public EosClient Files => Eos.Client;

    public static byte[] Bytes(int count, int seed = 1)
    {
        var bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    public async Task InitializeAsync() => Eos = await TemporaryInstance.StartAsync();

    public async Task DisposeAsync() => await Eos.DisposeAsync();

    /// <summary>Returns the options of a client that connects by HTTP.</summary>
    public EosClientOptions Options() => new() { Endpoints = [Eos.Endpoint], Token = Eos.Token };

    public async Task<string> NewDirectoryAsync()
    {
        var path = $"/eos/dev/{Guid.NewGuid():n}";
        await Files.MakeDirectoryAsync(path);
        return path;
    }

    public async Task<byte[]> ReadAsync(string path)
    {
        var bytes = new MemoryStream();
        await Files.GetAsync(path, bytes);
        return bytes.ToArray();
    }
}

[CollectionDefinition(Name)]
public sealed class ApplicationsCollection : ICollectionFixture<SharedInstance>
{
    public const string Name = "applications";
}
