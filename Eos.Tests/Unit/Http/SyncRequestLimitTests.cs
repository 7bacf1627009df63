using Eos.Host.Http;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Tests.Unit.Http;

public sealed class SyncRequestLimitTests
{
    private const string Files = "/remote.php/dav/files/ann";

    [Theory]
    [InlineData("PUT", "/home/.sys.a#.x", "")]
    [InlineData("PUT", "/home/.sys.a#.x/f", "")]
    [InlineData("MKCOL", "/home/.sys.v#.x", "")]
    [InlineData("MOVE", "/home/f", "/home/.sys.h%23.x")]
    public void A_reserved_name_is_rejected_with_the_advice_to_rename_it(string method, string path, string to)
    {
        var http = new DefaultHttpContext { Request = { Method = method } };
        http.Request.Headers["Destination"] = Files + to;

        var error = Assert.Throws<EosException>(() => SyncLimits.Apply(http, Files + path));

        Assert.Contains("rename it", error.Message, StringComparison.Ordinal);
        http.Request.Headers["Destination"] = $"{Files}/home/.sys.g";
        SyncLimits.Apply(http, $"{Files}/home/.sys.f");
    }

    [Theory]
    [InlineData(-5, "Thu, 01 Jan 1970 00:00:01 GMT")]
    [InlineData(0, "Thu, 01 Jan 1970 00:00:01 GMT")]
    [InlineData(1_000_000_000, "Sun, 09 Sep 2001 01:46:40 GMT")]
    [InlineData(5_000_000_000, "Sun, 07 Feb 2106 06:28:14 GMT")]
    public void A_time_is_limited_to_the_range_of_the_client(long seconds, string date) =>
        Assert.Equal(date, SyncLimits.DateOf(seconds));

    [Theory]
    [InlineData("", "T", "||")]
    [InlineData("", "F", "|*|")]
    [InlineData($"<{Files}/home/f> ([\"1:2\"])", "T", "\"1:2\"||")]
    [InlineData($"<https://host{Files}/home/f> (<urn:lock> [\"1:2\"])", "T", "\"1:2\"||(<urn:lock>)")]
    public void The_conditions_of_the_final_move_become_those_of_a_put(string condition, string overwrite, string put)
    {
        var request = new DefaultHttpContext().Request;
        var headers = request.Headers;
        headers["If"] = condition;
        headers["Overwrite"] = overwrite;

        NextcloudUploads.RewriteConditions(request);

        Assert.Equal(put, $"{headers.IfMatch}|{headers.IfNoneMatch}|{headers["If"]}");
    }
}
