using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support.Files;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Simulation.InlineUploadSimulation;

namespace Eos.Tests.Simulation;

/// <summary>Interrupts the changes with which an S3 endpoint stores an upload of one small part.</summary>
public class TinyMultipartSimulation
{
    private const string Part = "00001";

    public static TheoryData<Victim> Victims => [.. Enum.GetValues<Victim>()];

    [Theory]
    [MemberData(nameof(Victims))]
    public void A_crash_at_any_step_loses_nothing_acknowledged_and_the_upload_can_continue(Victim victim)
    {
        var step = 0;
        for (var left = -1; left < 0; step++)
        {
            left = step;
            var failure = Record.Exception(() => InlineWorld.Run(RunAsync, (ulong)step));
            Assert.True(failure is null, $"step {step}: {failure}");

            async Task RunAsync(InlineWorld world)
            {
                Assert.IsType<Status>(await world.Gateway.RunAsync(Put(world, "f", "old")));
                await world.PauseAsync(TimeSpan.FromSeconds(2));
                world.Gateway.Stepping = () =>
                {
                    if (left-- == 0)
                        Crash(world, victim);
                };
                await UploadAsync(world);
            }
        }
        Assert.InRange(step, 30, 500);
    }

    private static async Task UploadAsync(InlineWorld world)
    {
        var at = new KeyAddress(InlineWorld.Folder, world.Home().Id, "f") { Upload = "1" };
        var parts = $"{InlineWorld.Folder}/{at.PartsName}";
        var gateway = world.Gateway;

        await SendAsync<KeyProtocol.KeyFound>(
            () => new KeyProtocol.PrepareKey(world.Eos.Head(FirstDay.User), at),
            "old"
        );
        await SendAsync<Status>(() => Put(world, $"{at.PartsName}/+plan", ""), "old");
        await SendAsync<Status>(() => Put(world, $"{at.PartsName}/{Part}", "new"), "old");
        await SendAsync<Status>(() => Put(world, "f", "new", parts), "old", "new");
        await gateway.RunAsync(Drop());
        await RecoverAsync("new");

        Assert.True(await gateway.RunAsync(Drop()) is Done or Refused { Why: Errno.NoEntry });
        await RecoverAsync("new");
        Assert.All(["+plan", Part], name => Assert.Null(world.Servers.Find($"{parts}/{name}")));
        world.CheckDisks();

        KeyProtocol.DropUpload Drop() => new(world.Eos.Head(FirstDay.User), at);

        async Task SendAsync<TSuccess>(Func<IRequest> request, params string[] allowed)
        {
            var answer = await gateway.RunAsync(request());
            if (answer is TSuccess)
                return;

            await RecoverAsync(allowed);
            if (allowed.Contains("new")) // The repeated completion needs the acknowledged part.
                Assert.Equal("new", world.Read($"{at.PartsName}/{Part}"));
            var again = request();
            if (answer is Redirect unused)
                again = ((OpenWrite)again).Abandoning(unused.Capability);
            answer = await gateway.RunAsync(again);
            if (answer is Redirect redirect)
                await FollowAsync(world, redirect, ((OpenWrite)again).Source.Bytes);
            else
                Assert.IsType<TSuccess>(answer);
        }

        async Task RecoverAsync(params string[] allowed)
        {
            await world.PauseAsync(TimeSpan.FromSeconds(1));
            world.Eos.Has($"{parts}/{Part}"); // The sweep keeps the replicas of a directory that has no journal.
            await world.RecoverAsync();
            gateway = new SimGateway(world.Servers);
            var file = world.Servers.Find($"{InlineWorld.Folder}/f")!;
            Assert.Contains(world.Read(file), allowed);
            Assert.Equal(world.Read(file), file.Attributes[ObjectAttributes.ETag]);
        }
    }

    private static OpenWrite Put(InlineWorld world, string name, string text, string parts = "") =>
        world.Put(name, text, FirstDay.User) with
        {
            Publication = new()
            {
                OfNewKey = NoOptions.Add(ObjectAttributes.ETag, text.Length > 0 ? text : "00"),
                Parts = parts,
            },
            Source = new() { Bytes = System.Text.Encoding.ASCII.GetBytes(text), Sender = UploadSender.Publisher },
        };

    private static async Task FollowAsync(InlineWorld world, Redirect to, ReadOnlyMemory<byte> bytes)
    {
        using var peers = new SimPeers(world.Servers, () => false);
        await peers.StoreAsync(
            DraftReopenRequest.GrantOf(to.Capability),
            (ulong)bytes.Length,
            (stream, end) => stream.WriteAsync(bytes, end).AsTask(),
            world.Eos.Now,
            default
        );
    }
}
