using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests that access times are recorded only where enabled, at the configured granularity.</summary>
public class AccessTimeTests
{
    private readonly NamespaceInMemory _eos = new();

    public AccessTimeTests()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        _eos.Put("/eos/dev/d/f");
    }

    private FileRecord File => Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/f"))).File;

    private void Read() => Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/d/f")));

    private void Pass(int seconds)
    {
        _eos.Now += TimeSpan.FromSeconds(seconds);
        _eos.AddFilesystem(1);
    }

    private void Force(string value) =>
        _eos.Must(h => new ChangeAttributes(
            h,
            "/eos/dev/d",
            ImmutableSortedDictionary<string, string>.Empty.Add(AccessTimeRules.ForceKey, value),
            "",
            false
        ));

    [Fact]
    public void No_access_time_is_recorded_by_default()
    {
        Read();
        Assert.Equal(Instant.Epoch, File.Accessed);
        Assert.DoesNotContain(_eos.SentMessages, m => m is DirectoryProtocol.NoteAccess);
    }

    [Fact]
    public void The_access_time_is_updated_at_most_once_per_interval()
    {
        _eos.Instance.Set("global", SpaceKey("atime"), "60");
        var before = File;
        Read();
        Assert.Equal((before.Times, _eos.Now), (File.Times, File.Accessed));
        var first = _eos.Now;
        Pass(59);
        Read();
        Assert.Equal(first, File.Accessed);
        Assert.Single(_eos.SentMessages, m => m is DirectoryProtocol.NoteAccess);
        Pass(1);
        Read();
        Assert.Equal(_eos.Now, File.Accessed);
    }

    [Fact]
    public void A_directory_attribute_overrides_the_access_time_interval_of_the_space()
    {
        _eos.Instance.Set("global", SpaceKey("atime"), "3600");
        Force("10");
        Read();
        Pass(10);
        Read();
        Assert.Equal(_eos.Now, File.Accessed);
        Force("0");
        Pass(7200);
        Read();
        Assert.NotEqual(_eos.Now, File.Accessed);
        Assert.Equal(
            Errno.Invalid,
            _eos.Refusal(h => new ChangeAttributes(
                h,
                "/eos/dev/d",
                ImmutableSortedDictionary<string, string>.Empty.Add(AccessTimeRules.ForceKey, "soon"),
                "",
                false
            ))
        );
    }

    [Fact]
    public void No_access_time_is_recorded_for_a_denied_read_or_while_writes_are_stalled()
    {
        Force("1");
        _eos.Must(h => new ChangeMode(h, "/eos/dev/d", 0x1c0));
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new OpenRead(h, "/eos/dev/d/f"), 9));
        _eos.Instance.Set("access", "stall:w:*", "60");
        Read();
        Assert.Equal(Instant.Epoch, File.Accessed);
    }

    [Fact]
    public void Two_gateways_that_report_reads_in_the_same_interval_update_the_access_time_once()
    {
        Force("60");
        var directory = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/f"))).Parent;
        var file = File.Id;
        Read();
        var noted = _eos.State(directory);
        _eos.Now += TimeSpan.FromSeconds(30);
        _eos.Tell(
            new DirectoryProtocol.NoteAccess(
                directory,
                new OpId(Guid.NewGuid(), 1),
                "f",
                file,
                TimeSpan.FromSeconds(60)
            )
        );
        Assert.Same(noted, _eos.State(directory));
        _eos.Now += TimeSpan.FromSeconds(30);
        _eos.Tell(
            new DirectoryProtocol.NoteAccess(
                directory,
                new OpId(Guid.NewGuid(), 1),
                "f",
                new FileId(9999),
                TimeSpan.FromSeconds(60)
            )
        );
        Assert.Same(noted, _eos.State(directory));
    }

    private static string SpaceKey(string key) =>
        Eos.Views.ViewConfiguration.KeyOf("dev", Eos.Views.ViewConfiguration.Space, "default", key);
}
