using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>
/// A data server loses its gateway at each step of an update. If the connection ends too, the XRootD client library
/// reports a successful close without sending it, so the server must still store every acknowledged write.
/// </summary>
public class InterruptedUpdateSimulation
{
    private const int Steps = 6;
    private const int StepsPerSync = 3;

    private enum Ending
    {
        ClientCloses,
        NodeStops,
        NodeIsKilled,
        ClientReconnects,
    }

    [Theory]
    [InlineData("replica", 2, false)]
    [InlineData("replica", 2, true)]
    [InlineData("rs:2+2", 4, false)]
    [InlineData("rs:2+2", 4, true)]
    public void After_a_failed_sync_either_close_fails_or_every_acknowledged_write_is_stored(
        string layout,
        int stripes,
        bool replaces
    )
    {
        var seed = 0ul;
        foreach (var ending in Enum.GetValues<Ending>())
        {
            for (var step = 0; step < Steps; step++)
            {
                var world = new SimServers(new SimRandom(++seed), SimNode.GroupSize);
                var update = new Update(world, layout, stripes);
                var failure = Record.Exception(() => world.Loop.Run(() => update.RunAsync(replaces, step, ending)));
                Assert.True(
                    failure is null,
                    $"{ending}, step {step}: {failure}\n{string.Join('\n', world.TraceLines)}"
                );
            }
        }
    }

    [Theory]
    [InlineData("replica", 2, false)]
    [InlineData("replica", 2, true)]
    [InlineData("rs:2+2", 4, false)]
    [InlineData("rs:2+2", 4, true)]
    public void After_an_error_an_all_or_nothing_file_closes_successfully_only_if_it_is_stored(
        string layout,
        int stripes,
        bool replaces
    )
    {
        for (var step = 0; step < Steps; step++)
        {
            var world = new SimServers(new SimRandom((ulong)step + 1), SimNode.GroupSize);
            var update = new Update(world, layout, stripes);
            world.Loop.Run(() => update.RunAllOrNothingAsync(replaces, step));
        }
    }

    [Theory]
    [InlineData("replica", 2)]
    [InlineData("rs:2+2", 4)]
    public void After_a_permanent_commit_error_sync_close_and_a_reconnect_all_fail(string layout, int stripes)
    {
        var world = new SimServers(new SimRandom(1), SimNode.GroupSize);
        world.Loop.Run(new Update(world, layout, stripes).RunOnRemovedFileAsync);
    }

    private sealed class Update
    {
        private const string Folder = "/eos/dev/d";
        private const string Path = $"{Folder}/f";
        private static readonly byte[] Old = HttpFiles.Bytes(1, 1000);

        private readonly SimServers _world;
        private readonly FileModel _model;
        private string _capability = "";

        public Update(SimServers world, string layout, int stripes)
        {
            _world = world;
            var attributes = NoOptions
                .SetItem("sys.forced.layout", layout)
                .SetItem("sys.forced.nstripes", $"{stripes}");
            world.Eos.Must(h => new MakeDirectory(h, Folder, false, 0x1ff));
            world.Eos.Must(h => new ChangeAttributes(h, Folder, attributes, "", false));
            var folder = Assert.IsType<DirectoryInformation>(world.Ask(h => new Inform(h, Folder))).Directory.Id;
            _model = new FileModel(world, new() { [folder] = Folder });
        }

        public async Task RunAsync(bool replaces, int failingStep, Ending ending)
        {
            await CreateAsync();
            var writer = new ModelWriter("writer");
            var (handle, node) = await OpenAsync(writer, replaces);
            var failure = await WriteUntilFailureAsync(handle, writer, node.Process, failingStep);
            if (failure is not null)
                Assert.Equal(failure, await handle.SyncAsync(default));
            if (ending == Ending.ClientCloses)
                Assert.Equal(failure, await handle.CloseAsync(default));
            if (ending == Ending.NodeStops)
                await node.Process.Handles.DisconnectAsync(handle);
            if (ending == Ending.ClientReconnects && await ReconnectAndCloseAsync(handle, node.Process) is null)
                Assert.Equal(writer.Changes.Count, writer.Stored);

            node.Kill();
            _world.LossProbability = 0;
            node.Restart();
            await _world.Loop.PauseAsync(TimeSpan.FromSeconds(90));

            _model.Check([Path]);
            if (failure is null || ending != Ending.ClientCloses)
                Assert.Equal(FileChange.Apply(replaces ? [] : Old, writer.Changes), _model.Files[Path].Bytes);
        }

        public async Task RunAllOrNothingAsync(bool replaces, int failingStep)
        {
            await CreateAsync();
            var writer = new ModelWriter("writer");
            var (handle, node) = await OpenAsync(writer, replaces, Opening.HandleAllOrNothing);
            var failure = default(TransferRefusal);
            for (var step = 0; step < Steps && failure is null; step++)
            {
                node.Process.HasLostGateway |= step == failingStep;
                if ((step + 1) % StepsPerSync != 0)
                    await ChangeAsync(handle, writer, RandomChange());
                else
                    failure = await handle.SyncAsync(default);
            }

            // A sync commits an update, but only the close commits a new file.
            Assert.Equal(replaces, failure is null);
            var closed = await ReconnectAndCloseAsync(handle, node.Process);
            Assert.Equal(replaces, closed is null);
            Assert.Equal(replaces, writer.Stored == writer.Changes.Count);
            _model.Check([Path]);
        }

        public async Task RunOnRemovedFileAsync()
        {
            await CreateAsync();
            var writer = new ModelWriter("writer");
            var (handle, node) = await OpenAsync(writer, replaces: false);
            await ChangeAsync(handle, writer, RandomChange());
            _world.Eos.Must(h => new RemoveFile(h, Path));

            var failure = await handle.SyncAsync(default);
            Assert.Equal(Errno.Stale, failure?.Why);
            Assert.Equal(failure, await handle.SyncAsync(default));
            Assert.Equal(failure, await handle.CloseAsync(default));
            Assert.NotNull(await ReconnectAndCloseAsync(handle, node.Process));
        }

        private async Task CreateAsync()
        {
            await _world.Loop.PauseAsync(TimeSpan.FromSeconds(1));
            var creator = new ModelWriter("creator");
            var (created, _) = await OpenAsync(creator, replaces: true);
            await ChangeAsync(created, creator, new FileChange(0, Old));
            Assert.Null(await created.CloseAsync(default));
        }

        /// <summary>Returns the error of the reopen or the close, or null if both succeed.</summary>
        private async Task<TransferRefusal?> ReconnectAndCloseAsync(WriteHandle handle, SimProcess process)
        {
            await process.Handles.DisconnectAsync(handle);
            process.HasLostGateway = false;
            _world.LossProbability = 0;
            var (again, refusal) = await process.Handles.OpenAsync(_capability, isAgain: true, default);
            return refusal ?? await again!.CloseAsync(default);
        }

        /// <summary>Returns the error of the first failed sync, or null if all syncs succeed.</summary>
        private async Task<TransferRefusal?> WriteUntilFailureAsync(
            WriteHandle handle,
            ModelWriter writer,
            SimProcess process,
            int failingStep
        )
        {
            for (var step = 0; step < Steps; step++)
            {
                if ((step + 1) % StepsPerSync != 0)
                {
                    process.HasLostGateway |= step == failingStep;
                    await ChangeAsync(handle, writer, RandomChange());
                    continue;
                }

                if (step == failingStep)
                    _world.Reopened += InterruptCommit;
                var mustFail = process.HasLostGateway;
                if (await handle.SyncAsync(default) is { } failure)
                    return failure;
                Assert.False(mustFail, "a sync succeeds without a gateway");
                Assert.Equal(writer.Changes.Count, writer.Stored);
                writer.Known = writer.Stored;
            }
            return null;

            // The commit has begun, so lost messages can leave its outcome unknown.
            void InterruptCommit(string capability, OpenId open)
            {
                _world.Reopened -= InterruptCommit;
                _world.LossProbability = 0.2;
                process.HasLostGateway = true;
            }
        }

        private FileChange RandomChange()
        {
            var at = _world.Chances.Below(2 * Old.Length);
            return _world.Chances.Chance(0.2) ? new(at, null) : new(at, HttpFiles.Bytes(at, 100));
        }

        private async Task<(WriteHandle Handle, SimNode Node)> OpenAsync(
            ModelWriter writer,
            bool replaces,
            Opening opening = Opening.Handle
        )
        {
            IRequest Open(Head h) =>
                replaces
                    ? new OpenWrite(h, Path, null, true, null) { Intent = new() { Opening = opening } }
                    : new OpenUpdate(h, Path) { Opening = opening };
            var redirect = Assert.IsType<Redirect>(_world.Ask(Open));
            _capability = redirect.Capability;
            _model.Expect(redirect.Open, writer);
            _world.Reopened += (capability, open) =>
            {
                if (capability == redirect.Capability)
                    _model.Expect(open, writer);
            };

            var node = _world[SignedCapability.Peek(redirect.Capability)!.Places[0].Fs];
            var (handle, refusal) = await node.Process.Handles.OpenAsync(redirect.Capability, isAgain: false, default);
            Assert.Null(refusal);
            return (handle!, node);
        }

        private static async Task ChangeAsync(WriteHandle handle, ModelWriter writer, FileChange change)
        {
            var changing = change.Bytes is { } bytes
                ? handle.WriteAsync(change.At, bytes, default)
                : handle.SetLengthAsync(change.At, default);
            Assert.Null(await changing);
            writer.Changes.Add(change);
        }
    }
}
