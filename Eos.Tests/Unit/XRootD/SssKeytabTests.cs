using System.Text;
using Eos.Host.Authentication;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests parsing of generated and hand-edited <c>sss</c> keytab files.</summary>
public sealed class SssKeytabTests : IDisposable
{
    private const string Secret = "00112233445566778899aabbccddeeff";
    private const string Ann = $"0 u:ann g:users n:eos N:1 c:1700000000 e:0 f:0 k:{Secret}";
    private const string All = $"0 u:anybody g:anygroup n:eos+ N:2 c:1700000000 e:1800000000 f:0 k:{Secret}ff";

    private readonly TemporaryFolder _folder = new();
    private readonly LogLines _log = new();

    private string Keytab => _folder.Of("sss.keytab");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("\n", "")]
    [InlineData("\r\n", "\r\n")]
    [InlineData("  \t\r\n# the next is for services\r\n\r\n", " \n\n")]
    [InlineData("\n  # ", "")]
    public void Common_encodings_line_endings_and_comments_are_accepted(string between, string end)
    {
        // The last two encodings write a byte order mark, as Windows editors do.
        foreach (var encoding in new[] { new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode })
        {
            Write(Ann.Replace(" ", " \t", StringComparison.Ordinal) + between + All + end, encoding);
            var keys = SssKeytab.Read(Keytab);
            var ann = Assert.Single(keys[1]);
            Assert.Equal(("eos", "ann", 0L), (ann.Name, ann.User, ann.Expires));
            Assert.Equal(Secret, Convert.ToHexStringLower(ann.Secret.Span));
            Assert.True(ann is { IsBoundToAddress: true, TrustsClientName: false });
            if (between.EndsWith("# ", StringComparison.Ordinal))
                Assert.Empty(keys[2]);
            else
                Assert.True(
                    Assert.Single(keys[2])
                        is { IsBoundToAddress: false, TrustsClientName: true, Expires: 1_800_000_000 }
                );
        }
    }

    [Theory]
    [InlineData("u:ann n:eos N:1 k:" + Secret, "must start with the format version")]
    [InlineData("2 u:ann n:eos N:1 k:" + Secret, "must start with the format version")]
    [InlineData("0 u:ann n:eos k:" + Secret, "N:")]
    [InlineData("0 u:ann n:eos N:one k:" + Secret, "N: is not a number")]
    [InlineData("0 u:ann n:eos N:1 e:soon k:" + Secret, "e: is not a number")]
    [InlineData("0 u:ann n:eos N:1", "k:")]
    [InlineData("0 u:ann n:eos N:1 k:" + Secret + "f", "truncated or not hexadecimal")]
    [InlineData("0 u:ann n:eos N:1 k:" + Secret + "xy", "truncated or not hexadecimal")]
    [InlineData("0 u:ann n:eos N:1 k:00112233 445566778899aabbccddeeff", "invalid field")]
    [InlineData("0 u:ann n:eos N:1 E:5 k:" + Secret, "invalid field")]
    [InlineData("0 u:ann u:ben n:eos N:1 k:" + Secret, "twice")]
    [InlineData("0 u:ann n:eos N:1 k:" + Secret + Secret + Secret + Secret, "64 bytes")]
    [InlineData("0 u:ann n:eos N:1 k:001122", "3 bytes")]
    public void An_invalid_line_is_reported_by_number_without_revealing_its_key(string line, string why)
    {
        Write(Ann + "\r\n# comment\r\n" + line + "\r\n" + All);
        var message = Assert.Throws<InvalidDataException>(() => SssKeytab.Read(Keytab)).Message;
        Assert.StartsWith($"{Keytab}, line 3: ", message, StringComparison.Ordinal);
        Assert.Contains(why, message, StringComparison.Ordinal);
        Assert.DoesNotContain("001122", message, StringComparison.Ordinal);
        Assert.DoesNotContain("445566", message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_group_readable_keytab_is_rejected_unless_its_name_ends_in_grp()
    {
        SssClient.WriteKeytab(Keytab, Ann, mode: UnixFileMode.UserRead | UnixFileMode.GroupRead);
        Assert.Contains("chmod 600", Assert.Throws<InvalidDataException>(() => SssKeytab.Read(Keytab)).Message);
        File.Move(Keytab, Keytab + ".grp");
        Assert.Single(SssKeytab.Read(Keytab + ".grp"));
    }

    [Fact]
    public void The_keytab_is_reloaded_when_it_changes_and_each_problem_is_logged_once()
    {
        var sss = new SssAuthentication(Keytab, SystemClock.Instance, _log);
        Assert.Null(sss.Offer(isSecure: false));
        Assert.Null(sss.Offer(isSecure: false));
        Assert.Equal($"root://: the file {Keytab} does not exist", Assert.Single(_log.All));

        Write(Ann);
        Assert.Equal("sss,0.+13:", sss.Offer(isSecure: false));
        Write(Ann + "\ntorn");
        Assert.Equal("sss,0.+13:", sss.Offer(isSecure: false));
        Assert.Contains("line 2", _log.All.Last(), StringComparison.Ordinal);
        Write("# none");
        Assert.Null(sss.Offer(isSecure: false));
        Assert.Contains("contains no keys", _log.All.Last(), StringComparison.Ordinal);
        Write(Ann);
        Assert.NotNull(sss.Offer(isSecure: false));
        File.Delete(Keytab);
        Assert.Null(sss.Offer(isSecure: false));
        Assert.Equal(4, _log.All.Length);
    }

    private void Write(string text, Encoding? encoding = null) => SssClient.WriteKeytab(Keytab, text, encoding);
}
