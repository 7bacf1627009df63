using Eos.Kernel;
using Eos.Operations;
using Eos.Services;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests when a source is scanned again after a pass that took 10 s and made no progress.</summary>
public sealed class PassTests
{
    private readonly Pass _pass = new(
        new Source("incomplete", FileSource.Incomplete, TimeSpan.FromSeconds(5), (_, _, _) => null),
        null,
        At(0)
    );

    public PassTests() => _pass.Begin(At(0));

    [Fact]
    public void The_next_pass_is_due_after_ten_times_the_duration_of_the_last()
    {
        _pass.End(At(10));

        Assert.Equal((false, true), (_pass.IsDue(At(109)), _pass.IsDue(At(110))));
    }

    [Fact]
    public void A_pass_is_due_if_the_clock_is_set_far_back()
    {
        _pass.End(At(10));

        Assert.True(_pass.IsDue(At(-86_400)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_next_pass_waits_only_for_the_interval_if_the_set_of_filesystems_changed(bool isDuringThePass)
    {
        if (isDuringThePass)
            _pass.CancelBackoff();
        _pass.End(At(10));
        if (!isDuringThePass)
            _pass.CancelBackoff();

        Assert.Equal((false, true), (_pass.IsDue(At(14)), _pass.IsDue(At(15))));
        _pass.Begin(At(15));
        _pass.End(At(25));
        Assert.False(_pass.IsDue(At(124)));
    }

    private static Instant At(int seconds) => Instant.Epoch + TimeSpan.FromSeconds(seconds);
}
