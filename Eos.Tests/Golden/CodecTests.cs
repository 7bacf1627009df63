using System.Reflection;
using Eos.Tests.Support;
using Eos.Wire;

namespace Eos.Tests.Golden;

/// <summary>Tests every field of every codec in the product. Codecs and fields are found by reflection.</summary>
public class CodecTests
{
    /// <summary>Each line has a codec's name and a message in Base64. Lines may be added, but never changed.</summary>
    private const string Released = "Eos.Tests/Golden/codecs-of-format-5.txt",
        Later = "Eos.Tests/Golden/codecs.txt";

    private static readonly string[] Assemblies =
    [
        "Eos.Actors",
        "Eos.Hosting",
        "Eos.Host",
        "Eos.Mount",
        "eos-cli",
        "eos",
    ];

    private static readonly Lazy<List<Tested>> All = new(() =>
    {
        var codecs = Codec.FindAll(Assemblies.Select(Assembly.Load));
        var samples = new FullSamples(codecs);
        return codecs.ConvertAll(codec => new Tested(codec, samples));
    });

    [Fact]
    public void Every_field_of_every_codec_survives_a_round_trip() => AssertNone(All.Value.SelectMany(FindLostFields));

    [Fact]
    public void Every_message_is_in_the_message_table() =>
        AssertNone(
            from type in Assemblies.SelectMany(name => Assembly.Load(name).GetTypes())
            where type.IsDefined(typeof(Kernel.MessageAttribute)) && Manifests.Find(type) is null
            select $"{type.Name}.Manifest is not in a list that Manifests.All includes"
        );

    [Fact]
    public void A_codec_that_forgets_an_init_property_is_detected()
    {
        var forgetful = new Codec(new Shape<Example>("example", (v, w) => w.Text(1, v.Name), r => new(r.Text(1))));

        var lost = FindLostFields(new(forgetful, new([])));

        Assert.Equal("example loses /Example.IsHidden", Assert.Single(lost));
    }

    [Fact]
    public void The_wire_contract_lists_every_field_that_a_codec_reads_or_writes()
    {
        var lines =
            from tested in All.Value
            select $"{tested.Codec.Name}{string.Concat(tested.Contract.Fields.Select(f => $" {f.Key}:{f.Value}"))}\n";

        RepositoryFile.MustEqual("Eos.Actors/Wire/wire.contract.txt", string.Concat(lines.Distinct()));
        AssertNone(
            from tested in All.Value
            from field in tested.Messages.SelectMany(Codec.FieldsOf).Except(tested.Contract.Fields.Keys)
            select $"{tested.Codec.Name} writes field {field}, but never reads it"
        );
        AssertNone(
            from name in All
                .Value.SelectMany(tested => tested.Contract.Parts)
                .Except(All.Value.Select(tested => tested.Codec.Name))
            select $"{name} is not in a static field, so it is not tested"
        );
    }

    [Theory]
    [InlineData(Released)]
    [InlineData(Later)]
    public void Golden_bytes_are_read_and_written_again_unchanged(string file)
    {
        var codecs = All.Value.ToLookup(tested => tested.Codec.Name, tested => tested.Codec);
        AssertNone(
            from messages in Read(file)
            from bytes in messages
            where
                !codecs.Contains(messages.Key)
                || codecs[messages.Key].Any(codec => !codec.Rewrite(bytes).SequenceEqual(bytes))
            select $"{messages.Key} is missing, or changes {Convert.ToBase64String(bytes)}"
        );
    }

    [Fact]
    public void Every_field_has_golden_bytes()
    {
        var (released, later) = (Read(Released), Read(Later));
        var missing =
            from tested in All.Value.DistinctBy(tested => tested.Codec.Name)
            let name = tested.Codec.Name
            let known = released[name].Concat(later[name]).SelectMany(Codec.FieldsOf)
            from bytes in Codec.Cover(tested.Messages.ConvertAll(tested.Codec.Rewrite), known)
            select $"{name} {Convert.ToBase64String(bytes)}\n";

        RepositoryFile.MustEqual(Later, File.ReadAllText(RepositoryFile.Path(Later)) + string.Concat(missing));
    }

    private static void AssertNone(IEnumerable<string> problems)
    {
        var text = string.Join('\n', problems);
        Assert.True(text.Length == 0, text);
    }

    private static ILookup<string, byte[]> Read(string file) =>
        File.ReadLines(RepositoryFile.Path(file))
            .Select(line => line.Split(' '))
            .ToLookup(fields => fields[0], fields => Convert.FromBase64String(fields[1]));

    /// <summary>Returns the name of a codec, and those of all codecs that are nested in it.</summary>
    private static HashSet<string> FindUsedCodecs(Tested top)
    {
        HashSet<string> names = [top.Codec.Name];
        var waiting = new Stack<string>(top.Contract.Parts);
        while (waiting.TryPop(out var name))
            if (names.Add(name))
                foreach (var part in All.Value.Find(tested => tested.Codec.Name == name)?.Contract.Parts ?? [])
                    waiting.Push(part);
        return names;
    }

    /// <summary>
    /// Finds the fields that do not keep two different values. Two rule out a default, and a field need not keep all,
    /// because others may decide whether it applies.
    /// </summary>
    private static IEnumerable<string> FindLostFields(Tested tested)
    {
        var usedCodecs = FindUsedCodecs(tested);
        var results = tested
            .Samples.Zip(tested.Messages)
            .SelectMany(pair =>
            {
                var copy = DataMember.Flatten(tested.Codec.Decode(pair.Second), IsEncoded);
                return DataMember
                    .Flatten(pair.First.Value, IsEncoded)
                    .Select(leaf =>
                        (
                            Path: leaf.Key,
                            leaf.Value,
                            pair.First.HasGaps,
                            IsKept: leaf.Value.Equals(copy.GetValueOrDefault(leaf.Key))
                        )
                    );
            });
        return from field in results.GroupBy(result => result.Path)
            let tried = field.Where(result => !result.HasGaps).DistinctBy(result => result.Value).Count()
            where field.Where(result => result.IsKept).DistinctBy(result => result.Value).Count() < Math.Min(2, tried)
            select $"{tested.Codec.Name} loses {field.Key}";

        bool IsEncoded(DataMember member) =>
            Array.TrueForAll(member.Attributes, one =>
                one is not NotEncodedAttribute omitted || (omitted.Codec is { } only && !usedCodecs.Contains(only))
            );
    }

    private sealed class Tested
    {
        public Tested(Codec codec, FullSamples samples)
        {
            Codec = codec;
            Samples = [.. samples.For(codec)];
            Messages = Samples.ConvertAll(sample => codec.Encode(sample.Value));

            // Some fields are read only if others are present.
            foreach (var bytes in Messages)
                codec.Read(new FieldReader(bytes, Contract));
        }

        public Codec Codec { get; }

        public List<(object Value, bool HasGaps)> Samples { get; }

        public List<byte[]> Messages { get; }

        public WireContract Contract { get; } = new();
    }

    private sealed record Example(string Name)
    {
        internal bool IsHidden { get; init; } = true;
    }
}
