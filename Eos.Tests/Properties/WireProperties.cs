using Eos.Tests.Support;
using Google.Protobuf;

namespace Eos.Tests.Properties;

public class WireProperties
{
    public static TheoryData<string> Names => [.. Manifests.All.Select(m => m.Name)];

    [Theory, MemberData(nameof(Names))]
    public void Every_message_round_trips(string name)
    {
        var manifest = Manifests.Named(name)!;
        Seeds.ForAll(25, first: 0, random =>
        {
            var message = Samples.Of(manifest.Type, random);
            var bytes = manifest.Encode(message);
            var copy = manifest.Decode(bytes);
            Assert.Equal(bytes, manifest.Encode(copy));
            if (message is not Eos.Namespace.DirectoryState)
                Assert.True(Samples.Same(message, copy), $"{name} lost something");
        });
    }

    [Theory, MemberData(nameof(Names))]
    public void Unknown_fields_are_skipped(string name)
    {
        var manifest = Manifests.Named(name)!;
        Seeds.ForAll(1, random =>
        {
            var bytes = manifest.Encode(Samples.Of(manifest.Type, random));
            using var extended = new MemoryStream();
            extended.Write(bytes);
            using (var output = new CodedOutputStream(extended, leaveOpen: true))
            {
                output.WriteTag(1000, WireFormat.WireType.Varint);
                output.WriteUInt64(7);
                output.WriteTag(1001, WireFormat.WireType.LengthDelimited);
                output.WriteBytes(ByteString.CopyFromUtf8("from the future"));
                output.WriteTag(1002, WireFormat.WireType.Fixed32);
                output.WriteFixed32(1);
                output.WriteTag(1003, WireFormat.WireType.Fixed64);
                output.WriteFixed64(1);
            }
            Assert.Equal(bytes, manifest.Encode(manifest.Decode(extended.ToArray())));
        });
    }

    [Theory, MemberData(nameof(Names))]
    public void Encoded_messages_are_valid_for_the_Google_protobuf_reader(string name)
    {
        var manifest = Manifests.Named(name)!;
        Seeds.ForAll(1, first: 2, random =>
        {
            var input = new CodedInputStream(manifest.Encode(Samples.Of(manifest.Type, random)));
            while (input.ReadTag() != 0)
                input.SkipLastField();
            Assert.True(input.IsAtEnd);
        });
    }

    [Fact]
    public void Malformed_bytes_are_rejected_without_reading_out_of_bounds()
    {
        Seeds.ForAll(1, first: 3, random =>
        {
            foreach (var manifest in Manifests.All)
            {
                var bytes = manifest.Encode(Samples.Of(manifest.Type, random));
                for (var cut = 1; cut < bytes.Length; cut += 7)
                {
                    var torn = bytes[..^cut];
                    torn[random.Next(torn.Length)] ^= (byte)(1 << random.Next(8));
                    try
                    {
                        manifest.Decode(torn);
                    }
                    catch (Exception e)
                        when (e
                                is InvalidDataException
                                    or OverflowException
                                    or ArgumentException
                                    or Eos.Kv.UnknownKindException
                        ) { }
                }
            }
        });
    }
}
