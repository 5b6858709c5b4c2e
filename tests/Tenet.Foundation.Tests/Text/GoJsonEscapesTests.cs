using System.Text;
using Tenet.Foundation.Text;

namespace Tenet.Foundation.Tests.Text;

public sealed class GoJsonEscapesTests
{
    [Fact]
    public void A_string_has_the_escapes_of_Go()
    {
        const string Plain = "/'+\u007f\u00e4\u20ac\U0001F600";
        StringBuilder json = new();
        GoJsonEscapes.Quote(json, Plain + "\"\\\b\f\n\r\t\0\u001f<>&\u2028\u2029\udc80\ud800");
        Assert.Equal($"""
            "{Plain}\"\\\b\f\n\r\t\u0000\u001f\u003c\u003e\u0026\u2028\u2029\ufffd\ufffd"
            """, json.ToString());
    }
}
