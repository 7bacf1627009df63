using Eos.Fst;

namespace Eos.Tests.Unit.Fst;

public sealed class CapabilityKeyTextTests
{
    [Fact]
    public void Keys_round_trip_through_text()
    {
        var keys = CapabilityKeyText.Next(CapabilityKeyText.Next(null));
        var read = CapabilityKeyText.Read(CapabilityKeyText.Write(keys))!;
        Assert.Equal(keys.Current.Secret.ToArray(), read.Find(2)!.Secret.ToArray());
        Assert.Equal(keys.Previous!.Secret.ToArray(), read.Find(1)!.Secret.ToArray());
    }

    [Fact]
    public void Rotation_keeps_the_previous_key_and_drops_older_ones()
    {
        var first = CapabilityKeyText.Next(null);
        var third = CapabilityKeyText.Next(CapabilityKeyText.Next(first));
        Assert.Equal(3u, third.Current.Id);
        Assert.NotNull(third.Find(2));
        Assert.Null(third.Find(first.Current.Id));
    }

    [Theory]
    [InlineData("")]
    [InlineData("1 abc")]
    [InlineData("x 0000000000000000000000000000000000000000000000000000000000000000")]
    public void Malformed_key_text_is_rejected(string text) => Assert.Null(CapabilityKeyText.Read(text));
}
