using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>The requests with which zarr and a mount create and remove trees in a first-day home.</summary>
internal sealed class TreeRequests(InlineWorld world)
{
    public DirectoryId Home { get; } = world.Home().Id;

    private Head Head => world.Eos.Head(FirstDay.User);

    public static string PathOf(string name) => $"{InlineWorld.Folder}/{name}";

    public MakeDirectory MakeDirectory(string name) => new(Head, PathOf(name), false, null);

    public RemoveDirectory RemoveDirectory(string name) => new(Head, PathOf(name)) { IsRecycled = true };

    public RemoveFile Unlink(string name) =>
        new(Head with { Anchors = [new(InlineWorld.Folder, Home.Value, IsFile: false)] }, PathOf(name));

    public KeyProtocol.ChangeKey DeleteKey(string key) =>
        new(Head, new(InlineWorld.Folder, Home, key), new(KeyAction.Remove, BucketVersioning.Off));

    public KeyProtocol.RemoveKeys DeleteKeys(params string[] keys) =>
        new(world.Eos.HeadOfAnother(FirstDay.User), new(InlineWorld.Folder, Home, ""), [.. keys]);

    /// <summary>Returns the upload of an object that contains its key, with a cached bucket.</summary>
    public OpenWrite PutKey(string key) =>
        world.Put(key, key, FirstDay.User) with
        {
            Overwrite = false,
            Metadata = new() { OfNewKey = NoOptions.Add(ObjectAttributes.ETag, "00") },
            Publication = new()
            {
                Bucket = new(InlineWorld.Folder, Home, CachedBucket.DigestOf(world.Eos.State(Home).Self!)),
                Key = key,
            },
        };

    /// <summary>Returns whether the upload was acknowledged.</summary>
    public async Task<bool> PutKeyAsync(string key) => await world.Gateway.RunAsync(PutKey(key)) is Status;

    /// <summary>Stores files that contain their names.</summary>
    public async Task CopyAsync(params string[] names)
    {
        foreach (var name in names)
            await RunAsync(await world.CreateByMountAsync(name, name, FirstDay.User));
    }

    /// <summary>Turns the bin on, and returns today's folder, which has one file.</summary>
    public async Task<DirectoryId> UseBinAsync()
    {
        world.Set(InlineWorld.Folder, RecycleBin.Key, "/eos/dev/proc/recycle");
        await CopyAsync("first");
        var file = world.Servers.Find(PathOf("first"))!.Id;
        await RunAsync(Unlink("first"));
        return world.Eos.FindOwner(file)!.Value;
    }

    public async Task RunAsync(IRequest request)
    {
        var answer = await world.Gateway.RunAsync(request);
        Assert.True(answer is Done or Status or KeyProtocol.KeyFound or KeyProtocol.KeysRemoved, $"{answer}");
    }
}
