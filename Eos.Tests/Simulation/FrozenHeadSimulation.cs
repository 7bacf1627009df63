using System.IO.Pipelines;
using System.Text;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>
/// A head that has a complete request freezes at each of its steps, and its client gives up and retries. The head wakes
/// at each later point: around the retry's open and commit, and around the changes of the next writer.
/// </summary>
public class FrozenHeadSimulation
{
    private const string Path = $"{InlineWorld.Folder}/f";
    private const string Old = "old.123";

    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(15);

    public enum Change
    {
        Write,
        Append,
        Truncation,
    }

    [Theory]
    [InlineData("mount", Change.Write)]
    [InlineData("mount", Change.Append)]
    [InlineData("mount", Change.Truncation)]
    [InlineData("follow-up", Change.Write)]
    [InlineData("follow-up", Change.Append)]
    [InlineData("draft", Change.Write)]
    [InlineData("draft", Change.Truncation)]
    [InlineData("opened file", Change.Write)]
    [InlineData("opened file", Change.Truncation)]
    [InlineData("sparse copy", Change.Truncation)]
    public void An_update_is_stored_once_and_not_over_a_later_one(string writer, Change change) =>
        ForEachFreeze(
            async (world, arm) =>
            {
                var commit = await PrepareAsync(world.Servers, writer, change);
                var generation = world.Servers.Find(Path)!.Content.Generation;
                var began = world.Eos.Now;
                arm();

                await commit();
                Assert.InRange(world.Eos.Now - began, TimeSpan.Zero, MaxStall);
                await PassTimeAsync(world);
                var later = new SimMount(world.Servers, Path, id: 2);
                await later.SyncAsync(0, "B"u8.ToArray());
                await later.SyncAsync(null, "C"u8.ToArray());
                await later.PauseAsync();

                return () =>
                {
                    var expected = change switch
                    {
                        Change.Write => "BAd.123C",
                        Change.Append => "Bld.123AC",
                        _ => "BlC",
                    };
                    Assert.Equal(
                        (expected, generation + 3),
                        (Read(world), world.Servers.Find(Path)!.Content.Generation)
                    );
                };
            }
        );

    /// <param name="opening">A transfer is a whole upload, and a handle is the new file of an opened file.</param>
    /// <param name="failsOver">Whether the directory loses what it has not stored when the client gives up.</param>
    [Theory]
    [InlineData("transfer", false, false)]
    [InlineData("transfer", true, false)]
    [InlineData("transfer", false, true)]
    [InlineData("transfer", true, true)]
    [InlineData("handle", false, false)]
    [InlineData("handle", true, false)]
    [InlineData("handle", false, true)]
    [InlineData("handle", true, true)]
    public void A_new_file_is_stored_once_and_not_after_its_name_has_changed(
        string opening,
        bool failsOver,
        bool isReplacedLater
    ) =>
        ForEachFreeze(
            async (world, arm) =>
            {
                var servers = world.Servers;
                await UploadAsync(servers, $"{Path}0", "other");
                HashSet<FileId> stored = [];
                servers.Decided += _ =>
                {
                    if (world.Eos.State(world.Home().Id).Entries.Find("f") is FileEntry { File: var file })
                        stored.Add(file.Id);
                };
                arm();

                await StoreNewFileAsync(world, opening == "handle", failsOver);
                await PassTimeAsync(world);
                Assert.Equal(Old, Read(world));
                if (isReplacedLater)
                {
                    await UploadAsync(servers, Path, "newer");
                    world.Eos.CrashDirectories();
                }
                else
                    Assert.IsType<Done>(servers.Ask(h => new Rename(h, Path, $"{Path}2", false)));

                return () => Assert.Equal(isReplacedLater ? ("newer", 2) : (null, 1), (Read(world), stored.Count));
            }
        );

    /// <param name="play">Arms the freezer and writes. Returns the check for when the head has finished.</param>
    private static void ForEachFreeze(Func<InlineWorld, Action, Task<Action>> play)
    {
        var step = 1;
        for (; ; step++)
        {
            var point = 1;
            var freezer = Run(play, step, point);
            if (!freezer.HasFrozen)
                break;
            while (freezer.WasEarly)
                freezer = Run(play, step, ++point);
            Assert.True(point > 3, $"step {step} has only {point} wake points");
        }
        Assert.True(step > 4, $"the head has only {step - 1} steps");
    }

    private static (bool HasFrozen, bool WasEarly) Run(
        Func<InlineWorld, Action, Task<Action>> play,
        int step,
        int point
    )
    {
        var result = (false, false);
        var seed = (ulong)((100 * step) + point);
        FirstDay.Run(
            async world =>
            {
                var freezer = world.Servers.Freezer;
                world.Servers.Deciding += message => _ = message is FstProtocol.CommitFile && freezer.PassWakePoint();
                try
                {
                    var check = await play(world, () =>
                    {
                        world.Servers.Loop.DelayProbability = 0.3;
                        freezer.Arm(step, point);
                    });
                    await world.PauseAsync(TimeSpan.FromMilliseconds(100));
                    result = (freezer.HasFrozen, freezer.HasWoken);
                    freezer.Wake();
                    await world.RecoverAsync();
                    check();
                }
                catch (Exception failure)
                {
                    Assert.Fail($"step {step}, wake point {point}, seed {seed}: {failure}");
                }
            },
            nodes: 4,
            seed
        );
        return result;
    }

    /// <summary>Lets the head wake before or after the other replicas have asked for the outcome.</summary>
    private static async Task PassTimeAsync(InlineWorld world)
    {
        await world.Servers.Freezer.PassWakePointAsync();
        await world.PauseAsync(TimeSpan.FromSeconds(40));
        await world.Servers.Freezer.PassWakePointAsync();
    }

    /// <summary>Creates the file with the old text, and returns the function that commits the change.</summary>
    private static async Task<Func<Task>> PrepareAsync(SimServers world, string writer, Change change)
    {
        var mount = new SimMount(world, Path, id: 1);
        var isAppend = change == Change.Append;
        await mount.CreateAsync(Encoding.ASCII.GetBytes(writer == "follow-up" && isAppend ? Old[..4] : Old));
        if (writer == "follow-up")
        {
            await UpdateSeriesSimulation.WriteAsync(mount, isAppend, 4, Old[4..]);
            Assert.True(mount.HasFollowUp);
        }

        return writer switch
        {
            "draft" => await PrepareDraftAsync(world, change),
            "opened file" or "sparse copy" => () =>
                world.CommitAsync(new ClientWriter(world, writer == "opened file", change)),
            _ => CommitByMountAsync,
        };

        async Task CommitByMountAsync()
        {
            await (
                change == Change.Truncation
                    ? mount.TruncateAsync(2)
                    : mount.SyncAsync(isAppend ? null : 0, isAppend ? "A"u8.ToArray() : "AA"u8.ToArray())
            );
            await mount.PauseAsync();
        }
    }

    /// <summary>Puts the draft on a server without a replica, so that its commit goes to another one.</summary>
    private static async Task<Func<Task>> PrepareDraftAsync(SimServers world, Change change)
    {
        var open = world.Open(h => new OpenUpdate(h, Path) { Opening = Opening.Handle });
        var node = world.Nodes.First(one => !open.Locations.Contains(one.Id));
        var moved = SignedCapability.Peek(open.Capability)! with
        {
            Places = Views.ViewRules.Places(world.Eos.View, [node.Id]),
        };
        var capability = SignedCapability.Sign(moved, NamespaceInMemory.Key);
        var handle = (await node.Process.Handles.OpenAsync(capability, isAgain: false, default)).Value!;
        Assert.Null(
            await (
                change == Change.Write
                    ? handle.WriteAsync(0, "AA"u8.ToArray(), default)
                    : handle.SetLengthAsync(2, default)
            )
        );
        return async () => Assert.Null(await handle.CloseAsync(default));
    }

    /// <summary>Sends one attempt, and if it times out, a second one that names the first, as the clients do.</summary>
    private static async Task StoreNewFileAsync(InlineWorld world, bool isHandle, bool failsOver)
    {
        var servers = world.Servers;
        var options = isHandle ? new PutOptions { Opening = Opening.HandleAllOrNothing } : new((ulong)Old.Length);
        var first = servers.Open(h => options.ToConcurrentRequest(h, Path, []));
        if (await TrySendAsync(servers, first, isHandle) is null)
            return;

        if (failsOver)
            world.Eos.CrashDirectories();
        await servers.Freezer.PassWakePointAsync();
        try
        {
            // The request to abandon the first open is not sent, since nothing repeats it if it is lost.
            var earlier = new EarlierUploads { IsConcurrent = !isHandle, Resends = first.File };
            var again = options with { Overwrite = !isHandle };
            var second = servers.Open(h =>
                again.ToRequest(h, Path) with
                {
                    Excluded = [first.Locations[0]],
                    Earlier = earlier,
                }
            );
            await servers.Freezer.PassWakePointAsync();
            var error = await TrySendAsync(servers, second, isHandle);
            Assert.True(error is null || (isHandle && error == Errno.Exists), $"the retry fails with {error}");
        }
        catch (EosException stored) when (stored.Why == Errno.Exists)
        {
            // The first attempt has stored the file.
        }
    }

    private static async Task<Errno?> TrySendAsync(SimServers world, Redirect to, bool isHandle)
    {
        var bytes = Encoding.ASCII.GetBytes(Old);
        try
        {
            if (isHandle)
                return (await world.Freezer.SendAsync(to.Locations[0], PatchAsync))?.Why;
            await SendAsync(world, to, body => body.WriteAsync(bytes));
            return null;
        }
        catch (Exception failure) when (failure is PeerFault or TransferFault)
        {
            return (failure as PeerFault)?.Why ?? ((TransferFault)failure).Why;
        }

        async Task<TransferRefusal?> PatchAsync()
        {
            var body = new MemoryStream();
            await UpdateFrames.WriteAsync(body, 0, bytes, default);
            var (handle, refusal) = await world[to.Locations[0]]
                .Process.Handles.OpenAsync(to.Capability, false, default);
            var source = PipeReader.Create(new System.Buffers.ReadOnlySequence<byte>(body.ToArray()));
            return refusal ?? await handle!.ReceiveChangesAsync(source, default) ?? await handle.CloseAsync(default);
        }
    }

    private static Task UploadAsync(SimServers world, string path, string text)
    {
        var frozen = world.Nodes.Select(node => node.Id).Where(fs => world.Freezer.IsFrozen(fs));
        var open = world.Open(h => new OpenWrite(h, path, null, true, null) { Excluded = [.. frozen] });
        return SendAsync(world, open, body => body.WriteAsync(Encoding.ASCII.GetBytes(text)));
    }

    private static async Task SendAsync(SimServers world, Redirect to, Func<Stream, ValueTask> write)
    {
        using var peers = new SimPeers(world, () => false);
        var head = DraftReopenRequest.GrantOf(to.Capability);
        await SimClientCommits.AsClientAsync(
            peers.StoreAsync(head, null, (body, _) => write(body).AsTask(), world.Eos.Now, default)
        );
    }

    /// <summary>Returns the text that all replicas hold, or null if the file does not exist.</summary>
    private static string? Read(InlineWorld world)
    {
        return world.Servers.Find(Path) is { } file
            ? Assert.Single(file.Content.Locations.Select(fs => ReadReplica(file, fs)).Distinct())
            : null;

        string ReadReplica(FileRecord file, FsId fs)
        {
            using var stored = world.Servers[fs].Inspector.Open(file.Id, file.Open);
            return Encoding.ASCII.GetString(UpdatedReplica.ReadAll(stored));
        }
    }

    /// <summary>Does the I/O of the .NET client, which opens a file by its handle or by its path.</summary>
    private sealed class ClientWriter(SimServers world, bool hasHandle, Change change) : IUpdateWriter
    {
        private readonly string _handle = world
            .Open(h => new OpenUpdate(h, Path) { Opening = Opening.Handle })
            .Capability;

        public UpdateKind Kind => change == Change.Write ? UpdateKind.Write : UpdateKind.Resize;

        public CommitAttempt? LastAttempt { get; set; }

        public async Task<OpenedAttempt?> OpenAsync(AvoidedFilesystems avoided)
        {
            await world.Freezer.PassWakePointAsync();
            var open = world.Open(h =>
                hasHandle
                    ? new HandleProtocol.UpdateHeld(h, _handle) { Avoided = avoided.ByUpdate }
                    : new OpenUpdate(h, Path) { Avoided = avoided.ByUpdate }
            );
            await world.Freezer.PassWakePointAsync();
            return OpenedAttempt.Of(open, () => SendAsync(world, open, WriteAsync));
        }

        private ValueTask WriteAsync(Stream body) =>
            change == Change.Write
                ? UpdateFrames.WriteAsync(body, 0, "AA"u8.ToArray(), default)
                : UpdateFrames.WriteLengthAsync(body, 2, default);
    }
}
