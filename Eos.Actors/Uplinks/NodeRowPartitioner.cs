using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;
using Eos.Traffic;
using Eos.Views;
using Row = System.Collections.Generic.KeyValuePair<string, string>;

namespace Eos.Uplinks;

/// <summary>
/// Splits one version of the configuration among the disk-only nodes. All get the format, keys, members of the metadata
/// store, spaces, drains, traffic shaping and network policy; each also gets its own node info and filesystems.
/// </summary>
internal sealed class NodeRowPartitioner
{
    private readonly ClusterPicture _picture;
    private readonly GatewayList _gateways;
    private readonly List<Row> _common = [];
    private readonly Dictionary<uint, List<Row>> _rowsByFilesystem = [];
    private readonly ulong _commonDigest;

    public NodeRowPartitioner(ClusterPicture picture, GatewayList gateways)
    {
        _picture = picture;
        Version = picture.Version;
        _gateways = gateways;
        foreach (var row in picture.Values)
        {
            var (section, key) = InstanceRows.NameOf(row.Key);
            if (IsCommon(row.Key, section, key))
                _common.Add(row);
            else if (
                section == FsConfiguration.Section
                && ParseFsid(key) is { } fs
                && !_rowsByFilesystem.TryAdd(fs, [row])
            )
                _rowsByFilesystem[fs].Add(row);
        }
        _commonDigest = DigestOf(_common.Append(new Row($"{gateways.HasOld}", string.Join(' ', gateways.Places))));
    }

    /// <summary>The latest version of the configuration that is known to have these rows.</summary>
    public ulong Version { get; set; }

    public bool IsBuiltFrom(ClusterPicture picture, GatewayList gateways) =>
        ReferenceEquals(picture.Values, _picture.Values) && gateways.Places.SequenceEqual(_gateways.Places);

    public ulong DigestFor(DiskLedger node) => unchecked(_commonDigest + DigestOf(OwnRowsOf(node)));

    public UplinkProtocol.NodeRows For(DiskLedger node) =>
        new(
            Version,
            DigestFor(node),
            _common.Concat(OwnRowsOf(node)).ToImmutableSortedDictionary(StringComparer.Ordinal),
            _gateways
        );

    private IEnumerable<Row> OwnRowsOf(DiskLedger node)
    {
        var rows = node.Filesystems.SelectMany(fs => _rowsByFilesystem.GetValueOrDefault(fs.Value) ?? []);
        var key = RosterState.InfoRowOf(node.Node.Place);
        return _picture.Values.TryGetValue(key, out var info) ? rows.Append(new Row(key, info)) : rows;
    }

    private static bool IsCommon(string row, string section, string key) =>
        row == ClusterRoll.FoundedKey
        || RosterState.CommonRows.Contains(row)
        || section is IoConfiguration.Section or NodeDrain.Section or NetworkPolicy.Section
        || (section == ViewConfiguration.Section && key.Split('/') is ["", "config", _, ViewConfiguration.Space, ..]);

    private static uint? ParseFsid(string key) => Digits.Parse<uint>(key.Split('#')[0]);

    /// <summary>Returns the sum of the row hashes, which does not depend on their order.</summary>
    private static ulong DigestOf(IEnumerable<Row> rows) =>
        rows.Aggregate(0ul, (sum, row) =>
            unchecked(sum + XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{row.Key}\0{row.Value}")))
        );
}
