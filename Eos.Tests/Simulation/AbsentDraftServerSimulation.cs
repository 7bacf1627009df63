using Eos.Kernel;
using Eos.Tests.Support.Files;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>The server of a draft is frozen or cut off, and returns after its file was written without it.</summary>
public class AbsentDraftServerSimulation
{
    private const string Path = $"{InlineWorld.Folder}/f";

    [Theory]
    [InlineData("disconnect")]
    [InlineData("close")]
    [InlineData("restart")]
    public void A_draft_is_not_committed_over_what_was_written_during_an_outage_of_its_server(string end) =>
        FirstDay.Run(
            async world =>
            {
                var server = await Server.OpenDraftAsync(world);
                server.IsInService = false;
                await WriteWithoutAsync(world, server.Node.Id);

                await server.EndAsync(end);

                Assert.Equal("new.123", world.Read("f"));
                Assert.Equal(end == "close" ? 0 : 1, server.Warnings.Count);
            },
            nodes: 4
        );

    [Theory]
    [InlineData("disconnect")]
    [InlineData("close")]
    [InlineData("restart")]
    public void A_draft_is_committed_after_an_outage_if_nobody_has_written_meanwhile(string end) =>
        FirstDay.Run(
            async world =>
            {
                var server = await Server.OpenDraftAsync(world);
                server.IsInService = false;
                await world.PauseAsync(TimeSpan.FromSeconds(5));

                await server.EndAsync(end);

                Assert.Equal("AAd.123", world.Read("f"));
            },
            nodes: 4
        );

    [Fact]
    public void A_draft_is_not_committed_over_newer_data_after_a_repair_has_given_its_disk_a_replica_again() =>
        FirstDay.Run(
            async world =>
            {
                var server = await Server.OpenDraftAsync(world);
                server.IsInService = false;
                await WriteWithoutAsync(world, server.Node.Id);
                Assert.DoesNotContain(server.Node.Id, world.Servers.Find(Path)!.Content.Locations);
                world.Eos.Must(h => new TagPlace(h, Path, server.Node.Id, Eos.Api.PlaceTag.Add));
                var repaired = world.Servers.Find(Path)!;

                await server.EndAsync("disconnect");

                Assert.Contains("while its data server was offline", Assert.Single(server.Warnings));
                Assert.Equal(repaired.Open, world.Servers.Find(Path)!.Open);
            },
            nodes: 4
        );

    [Fact]
    public void A_write_waits_until_its_server_is_in_service_again() =>
        FirstDay.Run(async world =>
        {
            var server = await Server.OpenDraftAsync(world);
            server.IsInService = false;

            var write = server.Handle.WriteAsync(2, "B"u8.ToArray(), default);
            await world.PauseAsync(TimeSpan.FromMilliseconds(300));
            Assert.False(write.IsCompleted);
            server.IsInService = true;

            Assert.Null(await write);
            Assert.Null(await server.Handle.CloseAsync(default));
            Assert.Equal("AAB.123", world.Read("f"));
        });

    private static async Task WriteWithoutAsync(InlineWorld world, FsId absent)
    {
        await world.PauseAsync(TimeSpan.FromSeconds(5));
        var open = world.Servers.Open(h => new OpenUpdate(h, Path) { Avoided = [absent] });
        using var peers = new SimPeers(world.Servers, () => false);
        await peers.StoreAsync(
            DraftReopenRequest.GrantOf(open.Capability),
            null,
            (body, end) => UpdateFrames.WriteAsync(body, 0, "new"u8.ToArray(), end).AsTask(),
            world.Eos.Now,
            default
        );
        await world.PauseAsync(TimeSpan.FromSeconds(2));
    }

    private sealed class Server(SimNode node)
    {
        private OpenHandles _handles = null!;

        public SimNode Node => node;

        public bool IsInService { get; set; } = true;

        public List<string> Warnings { get; } = [];

        public WriteHandle Handle { get; private set; } = null!;

        public static async Task<Server> OpenDraftAsync(InlineWorld world)
        {
            await new SimMount(world.Servers, Path, id: 1).CreateAsync("old.123"u8.ToArray());
            var open = world.Servers.Open(h => new OpenUpdate(h, Path) { Opening = Opening.Handle });
            var server = new Server(world.Servers[open.Locations[0]]);
            var dependencies = server.Node.Process.Parts with
            {
                Outages = new(() => server.IsInService, world.Eos),
                Warn = server.Warnings.Add,
            };
            server._handles = new OpenHandles(dependencies, SimProcess.ResumeTimeout);
            server.Handle = (await server._handles.OpenAsync(open.Capability, isAgain: false, default)).Value!;
            Assert.Null(await server.Handle.WriteAsync(0, "AA"u8.ToArray(), default));
            return server;
        }

        /// <summary>The overdue sweep runs first, as in a process that wakes.</summary>
        public async Task EndAsync(string end)
        {
            await _handles.SweepAsync(node.Process.Gate);
            IsInService = true;

            // A real disk updates a draft's time when the stopping node releases its reserved space.
            var drafts = ((Eos.Fst.IFilesystemGate)node.Process.Gate).Drafts;
            foreach (var (name, _) in drafts.List())
                drafts.Touch(name);
            await (
                end switch
                {
                    "disconnect" => _handles.DisconnectAsync(Handle),
                    "close" => Handle.CloseAsync(default),
                    _ => new OpenHandles(
                        node.Process.Parts with
                        {
                            Warn = Warnings.Add,
                        },
                        SimProcess.ResumeTimeout
                    ).SweepAsync(node.Process.Gate),
                }
            );
        }
    }
}
