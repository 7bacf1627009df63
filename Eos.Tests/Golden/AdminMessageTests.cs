using System.Runtime.Serialization;
using System.Security;
using System.Text;
using Eos.Tests.Support;
using Eos.Wire;

namespace Eos.Tests.Golden;

/// <summary>Tests the admin messages that nodes exchange through Hyperion.</summary>
public sealed class AdminMessageTests
{
    private static readonly AdminSerializer Serializer = new(null!);

    private sealed record Version1(string Node, ulong Size);

    private sealed record Version2(bool IsNew, string Node, ulong Size, string? Text);

    private sealed record Holder(object Anything);

    [Fact]
    public void Every_admin_message_survives_a_round_trip()
    {
        foreach (var type in AdminMessages.All)
        foreach (var seed in Enumerable.Range(0, 25))
        {
            var message = Samples.Of(type, new Random(seed));
            var copy = Serializer.FromBinary(Serializer.ToBinary(message), type);
            Assert.True(Samples.Same(message, copy), $"seed {seed}: {type} lost something");
        }
    }

    /// <summary>Lines and fields may be added to the golden file, but never changed.</summary>
    [Fact]
    public void Types_and_fields_keep_their_names()
    {
        var lines =
            from type in AdminMessages.All.Concat(AdminMessages.FieldTypes)
            where type.Assembly == typeof(AdminMessages).Assembly
            let fields = type.GetConstructors().SelectMany(create => create.GetParameters())
            orderby type.FullName
            select $"{type.FullName}{string.Concat(fields.Select(f => $" {f.Name}:{f.ParameterType}"))}\n";
        RepositoryFile.MustEqual("Eos.Tests/Golden/admin-messages.txt", string.Concat(lines));
    }

    [Fact]
    public void An_unknown_field_is_skipped_and_a_missing_field_gets_its_default()
    {
        var codec = new HyperionCodec([typeof(Version1), typeof(Version2)]);
        var earlier = Renamed(codec.Write(new Version1("a", 7)), nameof(Version1), nameof(Version2));
        var later = Renamed(codec.Write(new Version2(true, "a", 7, "b")), nameof(Version2), nameof(Version1));

        Assert.Equal(new Version2(false, "a", 7, null), codec.Read(earlier));
        Assert.Equal(new Version1("a", 7), codec.Read(later));
    }

    [Fact]
    public void An_unlisted_type_is_neither_serialized_nor_deserialized()
    {
        var generous = new HyperionCodec([typeof(Holder), typeof(Version1)]);
        var strict = new HyperionCodec([typeof(Holder)]);
        var unlisted = new Version1("a", 7);

        Assert.ThrowsAny<SecurityException>(() => Serializer.ToBinary(unlisted));
        var whole = Assert.Throws<SerializationException>(() => strict.Read(generous.Write(unlisted)));
        var inField = Assert.Throws<SerializationException>(() => strict.Read(generous.Write(new Holder(unlisted))));
        Assert.IsAssignableFrom<SecurityException>(whole.InnerException);
        Assert.IsAssignableFrom<SecurityException>(inField.InnerException);
    }

    private static byte[] Renamed(byte[] bytes, string from, string to) =>
        Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(bytes).Replace(from, to, StringComparison.Ordinal));
}
