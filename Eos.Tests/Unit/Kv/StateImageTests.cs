using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests the snapshot format: each integrity check must work on its own.</summary>
public class StateImageTests
{
    private static readonly KvRow[] Table =
    [
        new KvRow("a"u8.ToArray(), "1"u8.ToArray()),
        new KvRow("b"u8.ToArray(), "2"u8.ToArray()),
    ];
    private static readonly KvDigest Digest = Table.Aggregate(default(KvDigest), (sum, row) =>
        sum.With(row.Key.Span, row.Value.Span)
    );

    [Fact]
    public void A_snapshot_image_round_trips()
    {
        var rows = new List<string>();
        var image = Image(Digest, Table);
        var source = new MemoryStream(image);
        StateMark? mark = null;
        var steps = StateImage.Read(
            source,
            StateFiles.Cluster,
            read => mark = read,
            (key, value) => rows.Add($"{(char)key[0]}={(char)value[0]}")
        );
        var allowed = 0L;
        foreach (var needed in steps)
        {
            Assert.InRange(source.Position, 0, allowed);
            allowed = needed;
        }
        Assert.Equal(image.Length, allowed);
        Assert.Equal(["a=1", "b=2"], rows);
        Assert.Equal(Digest, mark?.Machine.Digest);
    }

    [Fact]
    public void A_wrong_checksum_is_detected_even_if_all_rows_are_correct()
    {
        var image = Image(Digest, Table);
        image[^1] ^= 1;
        Assert.Contains("checksum", Refused(image));
    }

    [Fact]
    public void A_wrong_row_digest_is_detected_even_if_the_checksum_is_correct() =>
        Assert.Contains("digest", Refused(Image(Digest with { Low = Digest.Low + 1 }, Table)));

    [Fact]
    public void Rows_out_of_order_are_detected() =>
        Assert.Contains("order", Refused(Image(Digest, [.. Table.Reverse()])));

    [Fact]
    public void A_snapshot_of_another_cluster_is_rejected() =>
        Assert.Contains("other", Refused(Image(Digest, Table, "other")));

    [Fact]
    public void A_truncated_snapshot_is_rejected() => Assert.Contains("truncated", Refused(Image(Digest, Table)[..^5]));

    [Fact]
    public void A_snapshot_for_a_different_log_position_is_not_built()
    {
        using var folder = new TemporaryFolder();
        using var import = new StateImport(folder.Of("state.db"), StateFiles.Cluster, StateFiles.CreateSettings());
        var image = Image(Digest, Table);
        foreach (var (index, isRight) in new[] { (6ul, false), (5ul, true) })
        {
            var snapshot = Mark(Digest).Info((ulong)image.Length) with
            {
                Position = new LogPosition(new Term(1), new LogIndex(index)),
            };
            var piece = new RaftProtocol.SnapshotChunk(new Term(1), snapshot, 0, image, 0, default);
            Assert.Equal(snapshot.Size, import.StoreChunk(piece));
            Assert.Equal(isRight, import.Build(piece, snapshot.Size));
            Assert.Equal(isRight, File.Exists(import.NewStatePath));
        }
    }

    private static StateMark Mark(KvDigest digest) =>
        new(
            new LogPosition(new Term(1), new LogIndex(5)),
            TimeSpan.FromSeconds(1),
            StateFiles.Founders,
            new KvMark(new LogIndex(5), TimeSpan.FromSeconds(1), digest)
        );

    private static byte[] Image(KvDigest digest, KvRow[] rows, string cluster = StateFiles.Cluster)
    {
        var image = new MemoryStream();
        StateImage.Write(image, cluster, Mark(digest), rows, _ => { });
        return image.ToArray();
    }

    private static string Refused(byte[] image) =>
        Assert
            .Throws<InvalidDataException>(() =>
                StateImage.Read(new MemoryStream(image), StateFiles.Cluster, _ => { }, (_, _) => { }).Count()
            )
            .Message;
}
