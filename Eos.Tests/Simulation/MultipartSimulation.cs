using System.Text;
using Eos.Api;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Simulation.InlineUploadSimulation;

namespace Eos.Tests.Simulation;

/// <summary>Interrupts a multipart upload, whose client repeats each request that was not acknowledged.</summary>
public class MultipartSimulation
{
    private const string Key = "data/f",
        Folder = $"{InlineWorld.Folder}/data",
        Old = "old";

    private static readonly string Large = new('l', SmallBytes + 5000);

    public enum Course
    {
        Tiny,
        OneLargePart,
        Joined,
        Aborted,
    }

    public static TheoryData<Course> Courses => [.. Enum.GetValues<Course>()];

    [Theory]
    [MemberData(nameof(Courses))]
    public void A_crash_at_any_step_loses_nothing_acknowledged_and_the_upload_can_continue(Course course)
    {
        foreach (var victim in Enum.GetValues<Victim>())
        {
            var step = 0;
            for (var left = -1; left < 0; step++)
            {
                left = step;
                Run(course, step, $"{victim} at step {step}", world => world.Gateway.Stepping = () =>
                    {
                        if (left-- == 0)
                            Crash(world, victim);
                    });
            }
            Assert.InRange(step, 20, 500);
        }
    }

    [Theory]
    [MemberData(nameof(Courses))]
    public void A_power_cut_at_any_disk_call_loses_nothing_acknowledged_and_the_upload_can_continue(Course course)
    {
        var calls = 1;
        for (Func<bool> hasCrashed = () => true; hasCrashed(); calls++)
            Run(course, calls, $"call {calls}", world =>
            {
                var volume = world.Servers.Nodes[0].Process.Volume;
                world.Servers.Nodes[0].LosesPower = true;
                volume.CallsUntilCrash = calls;
                hasCrashed = () => volume.IsDead;
            });
        Assert.InRange(calls, 3, 500);
    }

    [Fact]
    public void A_repeated_rmdir_brings_all_parts_to_the_parent_after_a_crash_at_any_step()
    {
        foreach (var victim in Enum.GetValues<Victim>())
        {
            for (var (step, left) = (0, -1); left < 0; step++)
                FirstDay.Run(async world =>
                {
                    var upload = new SimMultipartUpload(world, Key);
                    Assert.True(await upload.BeginAsync());
                    Assert.True(await upload.PutPartAsync(1, "one"));
                    Assert.True(await upload.PutPartAsync(2, "two"));
                    await world.PauseAsync(TimeSpan.FromSeconds(2));
                    left = step;
                    world.Gateway.Stepping = () =>
                    {
                        if (left-- == 0)
                            Crash(world, victim);
                    };

                    var tree = new TreeRequests(world);
                    await world.Gateway.RunAsync(tree.RemoveDirectory("data"));
                    await world.PauseAsync(TimeSpan.FromSeconds(1));
                    await world.RecoverAsync();
                    upload.Gateway = new SimGateway(world.Servers);
                    await upload.Gateway.RunAsync(tree.RemoveDirectory("data"));

                    string[] parts = [UploadNames.PartOf(upload.Id, 1), UploadNames.PartOf(upload.Id, 2)];
                    Assert.Equal([.. parts, UploadNames.RecordOf(upload.Id)], world.Eos.Ls(InlineWorld.Folder));
                    Assert.Equal(["one", "two"], parts.Select(part => world.Read(part)));
                });
        }
    }

    private static void Run(Course course, int seed, string fault, Action<InlineWorld> arm)
    {
        var failure = Record.Exception(() => FirstDay.Run(RunAsync, seed: (ulong)seed));
        Assert.True(failure is null, $"{fault}: {failure}");

        async Task RunAsync(InlineWorld world)
        {
            var first = new SimMultipartUpload(world, Key);
            Assert.True(await first.BeginAsync());
            Assert.True(await first.PutPartAsync(1, Old));
            Assert.True(await first.CompleteAsync());
            await world.PauseAsync(TimeSpan.FromSeconds(2));
            arm(world);
            await new Client(world, course).RunAsync();
        }
    }

    private sealed class Client(InlineWorld world, Course course)
    {
        private readonly SimMultipartUpload _upload = new(world, Key);
        private readonly string[] _parts = course switch
        {
            Course.Tiny => ["new"],
            Course.OneLargePart => [Large],
            _ => [Large, "last"],
        };

        private int _acknowledgedParts;
        private bool _isEnding;

        private string Result => course == Course.Aborted ? Old : string.Concat(_parts);

        private bool HasRecord => world.Servers.Find($"{Folder}/{UploadNames.RecordOf(_upload.Id)}") is not null;

        public async Task RunAsync()
        {
            await SendAsync(_upload.BeginAsync);
            for (; _acknowledgedParts < _parts.Length; _acknowledgedParts++)
                await SendAsync(() => _upload.PutPartAsync(_acknowledgedParts + 1, _parts[_acknowledgedParts]));
            _isEnding = true;
            await SendAsync(course == Course.Aborted ? _upload.AbortAsync : _upload.CompleteAsync);

            await RecoverAsync();
            Assert.False(HasRecord);
            Assert.DoesNotContain(world.Eos.Ls(Folder), UploadNames.IsPart);
            await world.PauseAsync(SimFilesystem.Settings.SettleTimeout);
            world.CheckDisks();
        }

        private async Task SendAsync(Func<Task<bool>> request)
        {
            if (await request())
                return;

            await RecoverAsync();
            Assert.True(await request());
        }

        /// <summary>Checks that the upload is either intact beside the old object, or has ended as a whole.</summary>
        private async Task RecoverAsync()
        {
            await world.PauseAsync(TimeSpan.FromSeconds(1));
            await world.RecoverAsync();
            _upload.Gateway = new SimGateway(world.Servers);

            var hasEnded = _isEnding && !HasRecord;
            Assert.Equal(hasEnded ? Result : Old, await ReadAsync("f"));
            for (var index = 0; index < _acknowledgedParts && !hasEnded; index++)
                Assert.Equal(_parts[index], await ReadAsync(UploadNames.PartOf(_upload.Id, index + 1)));
        }

        private async Task<string> ReadAsync(string name) =>
            Encoding.ASCII.GetString(await new WriteOnceClient(world).ReadAsync($"{Folder}/{name}"));
    }
}
